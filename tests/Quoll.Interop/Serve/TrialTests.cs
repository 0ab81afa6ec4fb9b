using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Quoll.Interop.Clients;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Packages;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Serve;

/// <summary><c>serve --ensemble 3</c> with a patient leader, in a network whose default ports are free.</summary>
public sealed class TrialTests : IDisposable
{
    private const string Servers = "127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183";

    private readonly TempDirectory _files = new();

    [Fact]
    public async Task A_killed_leader_is_replaced_and_returns()
    {
        using var lan = Lan.Create(1);
        using var trial = await StartAsync(lan);
        var leader = Regex.Match($"{trial}", @"server (\d): leader, process (\d+), console (\S+)").Groups;
        Prerequisites.Require("curl");
        await Deadline.UntilAsync(TimeSpan.FromMinutes(1), "two followers in the console", async () =>
        {
            var overview = await RunAsync(lan, "curl", "--noproxy", "*", $"{leader[3]}/api/v1/overview");
            return overview.ExitCode == 0 && Regex.Count(overview.Output, "\"follower\"") == 2;
        });

        using (var process = Process.GetProcessById(int.Parse(leader[2].Value, CultureInfo.InvariantCulture)))
            process.Kill();

        await trial.ExpectAsync(line => Regex.IsMatch(line, $@"^\[[^{leader[1]}]\].*this server leads"));
        (await QuollAsync(lan, "create", "/a", "b", "--server", Servers)).Success();
        await trial.ExpectAsync(line => Regex.IsMatch(line, $@"^\[{leader[1]}\].*this server follows"));
        trial.Interrupt();
        await trial.FinishAsync();
        Assert.Empty(await ProcessesAsync(lan));
    }

    [Fact]
    public async Task A_killed_trial_leaves_no_server_and_keeps_its_data()
    {
        using var lan = Lan.Create(1);
        using var first = await StartAsync(lan);
        (await QuollAsync(lan, "create", "/a", "kept")).Success();
        Assert.Equal(4, (await QuollAsync(lan, "serve", "--ensemble=5", "--set", $"dataDir={_files.Path}")).ExitCode);

        first.Kill();

        await Deadline.UntilAsync(TimeSpan.FromMinutes(1), "the end", async () => await ProcessesAsync(lan) is "");
        using var second = await StartAsync(lan);
        Assert.Equal("kept", (await QuollAsync(lan, "get", "/a", "--server", Servers)).Success().Trim());
        second.HangUp();
        await second.FinishAsync();
    }

    [Fact]
    public async Task The_shell_uses_the_superuser_only_to_move_the_leader_and_only_in_the_trials_directory()
    {
        using var lan = Lan.Create(1);
        using var trial = await StartAsync(lan, "--set", "DigestAuthenticationProvider.digestAlg=SHA-256");
        Assert.DoesNotMatch("info: (?!.*this server (leads|follows))", $"{trial}");
        var follower = Regex.Match($"{trial}", @"server (\d): follower").Groups[1].Value;
        var password = _files.File("quoll-data/ensemble-3/superuser-password");
        Assert.Equal("600\n", (await RunAsync(lan, "stat", "--format=%a", password)).Success());
        (await BesideAsync(lan, "create /closed secret world:anyone:c")).Success();

        foreach (var read in (string[])["get /closed", "get /closed --at 0s", "history /closed"])
        {
            var refused = await BesideAsync(lan, read);
            Assert.Equal("", refused.Output);
            Assert.Matches("permission", refused.Errors);
        }

        Assert.Matches("superuser", (await QuollAsync(lan, "leader", follower, PatientQuestions.Option)).Errors);
        Assert.Matches("superuser", (await BesideAsync(lan, $"leader {follower} --auth digest:ann:a")).Errors);
        Assert.Matches($"Server {follower} leads", (await BesideAsync(lan, $"leader {follower}")).Success());
        Assert.Equal(3, Regex.Count((await BesideAsync(lan, "status --all")).Success(), "(?m)^127.0.0.1:218"));
    }

    [Fact]
    public async Task Earlier_versions_come_from_the_directory_of_the_server_that_was_asked()
    {
        using var lan = Lan.Create(1);
        using var trial = await StartAsync(lan, "--log-level", "Information");
        Assert.Matches("looking for a leader", $"{trial}");
        using var single = await ServeAsync(lan, 2000, "quoll-data");
        using var unrelated = await ServeAsync(lan, 2001, "elsewhere");
        (await BesideAsync(lan, "create /app of-three")).Success();
        (await BesideAsync(lan, "create /app of-one --server 127.0.0.1:2000")).Success();

        Assert.Matches("of-three", (await BesideAsync(lan, "history /app --server localhost:2183")).Success());
        Assert.Matches("of-one", (await BesideAsync(lan, "history /app --server 127.0.0.1:2000")).Success());
        foreach (var command in (string[])["history /app", "undelete /app -y", "restore --subtree /app -y"])
            Assert.Matches("pass its zoo.cfg", (await BesideAsync(lan, $"{command} --server 127.0.0.1:2001")).Errors);
        Assert.Matches("no delete of /app", (await BesideAsync(lan, "undelete /app -y")).Errors);

        (await BesideAsync(lan, "restore --subtree /app --into /app/copy -y")).Success();
        (await BesideAsync(lan, "delete /app/copy")).Success();
        (await BesideAsync(lan, "undelete /copy -y --server 127.0.0.1:2181/app")).Success();
        Assert.Equal("of-three", (await BesideAsync(lan, "get /app/copy")).Success().Trim());
    }

    [Fact]
    public async Task The_port_of_another_program_is_not_shown_as_a_console()
    {
        using var lan = Lan.Create(1);
        string[] settings = ["--set", "clientPort=2000", "--set", $"dataDir={_files.File("other")}"];
        using var other =
            ClientProgram.Start(lan.PlaceOf(1).Enter(new(ServerCommand.QuollProgram, ["serve", .. settings])));
        await other.ExpectAsync(line => line.Contains(":8080", StringComparison.Ordinal));

        using var trial = await StartAsync(lan);

        Assert.Matches(@"server 1: .*no console: cannot listen on port 8080.*\n.*server 2: .*console http", $"{trial}");
    }

    [Fact]
    public async Task A_server_whose_disk_is_not_mounted_ends_the_trial_with_its_exit_code()
    {
        using var lan = Lan.Create(1);
        var data = Directory.CreateDirectory(_files.File("ensemble-3/server-2")).FullName;
        File.CreateSymbolicLink(Path.Combine(data, "version-2"), _files.File("ssd/version-2"));

        var run = await QuollAsync(lan, "serve", "--ensemble=3", "--set", $"dataDir={_files.Path}");

        Assert.Equal(3, run.ExitCode);
        Assert.Contains("Is its disk mounted?", run.Errors, StringComparison.Ordinal);
        Assert.Empty(await ProcessesAsync(lan));
    }

    [Theory]
    [InlineData("--ensemble 1", "expected 2 to 9 servers")]
    [InlineData("--ensemble 3 zoo.cfg", "takes no configuration file")]
    [InlineData("--ensemble 3 --set dataLogDir=logs", "does not work with --ensemble")]
    [InlineData("--ensemble 3 --set clientPort=0", "expected the port of the first server")]
    [InlineData("--ensemble 3 --set tickTime=soon", "tickTime=soon")]
    public async Task A_wrong_command_line_is_refused(string words, string why)
    {
        using var lan = Lan.Create(1);

        var run = await QuollAsync(lan, ["serve", "--set", $"dataDir={_files.Path}", .. words.Split(' ')]);

        Assert.Equal(2, run.ExitCode);
        Assert.Contains(why, run.Errors, StringComparison.Ordinal);
    }

    public void Dispose() => _files.Dispose();

    private static Task<PackagingScript> RunAsync(Lan lan, string program, params string[] words) =>
        PackagingScript.RunAsync(lan.PlaceOf(1).Enter(new ProcessStartInfo(program, words)));

    private static Task<PackagingScript> QuollAsync(Lan lan, params string[] words) =>
        RunAsync(lan, ServerCommand.QuollProgram, words);

    private static async Task<string> ProcessesAsync(Lan lan) =>
        (await PackagingScript.RunAsync(new("ip", ["netns", "pids", lan.PlaceOf(1).Namespace!]))).Success();

    // Runs a command in the directory in which the trial was started.
    private Task<PackagingScript> BesideAsync(Lan lan, string words) =>
        RunAsync(
            lan, "env",
            ["--chdir", _files.Path, ServerCommand.QuollProgram, .. words.Split(' '), PatientQuestions.Option]);

    private async Task<ClientProgram> ServeAsync(Lan lan, int port, string directory)
    {
        string[] words = ["serve", "--set", $"clientPort={port}", "--set", $"dataDir={_files.File(directory)}"];
        var server = ClientProgram.Start(lan.PlaceOf(1).Enter(new(ServerCommand.QuollProgram, words)));
        try
        {
            (await BesideAsync(lan, $"ls / --server 127.0.0.1:{port}")).Success();
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    private async Task<ClientProgram> StartAsync(Lan lan, params string[] options)
    {
        string[] words =
            ["serve", "--ensemble", "3", "--set", $"leaderTimeout={Timeouts.PatientLeaderTimeout}", .. options];
        var command = lan.PlaceOf(1).Enter(new(ServerCommand.QuollProgram, words));
        command.WorkingDirectory = _files.Path;
        var trial = ClientProgram.Start(command);
        try
        {
            await trial.ExpectAsync($"The ensemble serves at {Servers}");
            await trial.ExpectAsync($"Its data is in {_files.File("quoll-data/ensemble-3")}");
            return trial;
        }
        catch
        {
            trial.Dispose();
            throw;
        }
    }
}
