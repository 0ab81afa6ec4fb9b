using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;

namespace Quoll.Interop.Jobs;

/// <summary><c>quoll cron</c> without a program, on records that the tests write.</summary>
[Trait("server", "Quoll")]
public sealed class CronStatusTests : IAsyncLifetime
{
    private CronScene _scene = null!;

    public async ValueTask InitializeAsync() => _scene = await CronScene.StartAsync();

    public ValueTask DisposeAsync() => _scene.DisposeAsync();

    [Fact]
    public async Task Each_kind_of_trouble_has_its_alert_and_the_exit_code_1()
    {
        (string Name, string Record, int Copies, string[] Alerts)[] jobs =
        [
            ("abandoned", RecordOf("succeeded"), 0, ["noCopies"]),
            ("busy", RecordOf("running", minutesToNext: -2), 1, []),
            ("failed", RecordOf("failed"), 1, ["failed"]),
            ("garbled", "{", 1, ["unreadable"]),
            ("hung", RecordOf("running", minutesToNext: -11), 1, ["overdue"]),
            ("ignoring", RecordOf("running", minutesToDeadline: -1), 1, ["overdue"]),
            ("interrupted", RecordOf("interrupted"), 1, ["interrupted"]),
            ("missed", RecordOf("missed"), 1, ["missed"]),
            ("newer", """{"format":"quoll-job/2"}""", 0, ["unreadable", "noCopies"]),
            ("record", RecordOf("succeeded"), 2, []),
        ];
        foreach (var (name, record, copies, alerts) in jobs)
        {
            await StoreAsync($"/jobs/{name}", record, copies);
            var (code, printed) = await _scene.Shell.RunAsync("cron", $"/jobs/{name}");
            Assert.Equal(alerts.Length == 0 ? 0 : 1, code);
            Assert.Equal(alerts.Length, printed.Count(line => Regex.IsMatch(line, $"^/jobs/{name}: ")));
        }

        var all = CommandRun.Of(
            ServerCommand.QuollProgram, "cron", "/", "-o", "json", "--server", _scene.Server.Address);

        Assert.Equal(1, all.ExitCode);
        Assert.Equal(
            jobs.Select(job => $"/jobs/{job.Name} {job.Copies} {string.Join(',', job.Alerts)}"),
            all.Output.TrimEnd().Split('\n').Select(line => JsonNode.Parse(line)!).Select(
                job => $"{job["path"]} {job["copies"]} {string.Join(',', job["alerts"]!.AsArray())}"));
    }

    [Fact]
    public async Task The_table_and_the_JSON_show_the_record()
    {
        var record = await File.ReadAllTextAsync($"{SourceRoot.Directory}/tests/released/job-record-1.json");
        await StoreAsync("/jobs/report", record, copies: 2);

        var (_, table) = await _scene.Shell.RunAsync("cron", "/jobs");
        var (_, json) = await _scene.Shell.RunAsync("cron", "/jobs", "-o", "json");

        Assert.Equal(
            [
                "job|schedule|zone|copies|last run|outcome|last success|next run",
                "/jobs/report|30 2 * * *|Europe/Berlin|2|2027-02-04 01:30:00Z|failed|2027-02-03 01:30:00Z|"
                    + "2027-02-05 01:30:00Z",
                "/jobs/report: The run for 2027-02-04 01:30:00Z has the outcome failed (web1:412): exit code 3",
            ],
            table[..3].Select(line => Regex.Replace(line, "  +", "|")));
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(record), JsonNode.Parse(json[0])!["record"]), json[0]);
    }

    [Fact]
    public async Task No_job_and_a_partial_view_are_alerts_too()
    {
        Assert.Equal(1, (await _scene.Shell.RunAsync("cron", "/jobs")).Code);
        await _scene.Client.PutAsync("/jobs/secret/data", "");
        var (code, printed) = await _scene.Shell.RunAsync("cron", "/jobs");
        Assert.Equal((1, "Found no scheduled job in /jobs."), (code, Assert.Single(printed)));
        await StoreAsync("/jobs/report", RecordOf("succeeded"), copies: 1);
        await _scene.Shell.DoAsync("cron", "/jobs");

        foreach (var hidden in new[] { "/jobs/secret", "/jobs/report/record" })
        {
            await _scene.Shell.DoAsync("setAcl", hidden, "world:anyone:a");
            (code, printed) = await _scene.Shell.RunAsync("cron", "/jobs");

            Assert.Equal(1, code);
            Assert.Contains($"Insufficient permission : {hidden}", printed);
            Assert.Contains(printed, line => line.StartsWith("The result is partial.", StringComparison.Ordinal));
            Assert.Contains(printed, line => line.StartsWith("/jobs/report ", StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task An_alert_on_the_first_of_several_pages_counts_and_does_not_make_the_result_partial()
    {
        await _scene.Client.CreateAsync("/jobs");
        await Task.WhenAll(Enumerable.Range(100, 300).Select(
            number => StoreAsync($"/jobs/{number}", RecordOf(number == 100 ? "failed" : "succeeded"), copies: 1)));

        var (code, printed) = await _scene.Shell.RunAsync("cron", "/jobs");

        Assert.Equal(1, code);
        Assert.Equal(300, printed.Count(line => Regex.IsMatch(line, @"^/jobs/\d+ ")));
        Assert.Equal(300 + 2 + 1, printed.Length);
    }

    [Fact]
    public async Task Text_in_a_record_cannot_control_the_terminal_or_forge_a_row()
    {
        await StoreAsync("/jobs/report", RecordOf("failed", text: @"a\u001b[2J\nb"), copies: 1);
        const string Script = """ "$0" cron /jobs --server "$1"; echo "exit $?"; exec sleep 600""";
        using var terminal =
            new Terminal(200, 10, "sh", "-c", Script, ServerCommand.QuollProgram, _scene.Server.Address);

        await terminal.UntilEndsWithAsync("exit 1");

        var lines = terminal.Screen().Split('\n');
        Assert.Equal(2, lines.Count(line => line.Contains(@"a\u001b[2J b", StringComparison.Ordinal)));
    }

    private static string RecordOf(
        string outcome, int minutesToNext = 60, int minutesToDeadline = 60, string text = "@daily") => $$"""
        {"format":"quoll-job/1","schedule":"{{text}}","timeZone":"UTC",
         "next":"{{DateTime.UtcNow.AddMinutes(minutesToNext):O}}",
         "last":{"due":"2020-01-01T00:00:00Z","attempt":1,"outcome":"{{outcome}}","detail":"{{text}}",
          "deadline":"{{DateTime.UtcNow.AddMinutes(minutesToDeadline):O}}"} }
        """;

    private async Task StoreAsync(string path, string record, int copies)
    {
        await _scene.Client.PutAsync($"{path}/record", record);
        for (var copy = 0; copy < copies; copy++)
            await _scene.Client.PutAsync($"{path}/leader/_c_{copy}-latch-000000000{copy}", "");
    }
}
