using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Server.Host;

namespace Quoll.Interop.Embedded;

/// <summary>An embedded server leaves the process to its application.</summary>
[Trait("server", "Quoll")]
public sealed class GuestTests
{
    [Fact]
    public async Task The_server_takes_nothing_that_belongs_to_the_process()
    {
        using var files = new TempDirectory();
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(files.File("notify")));
        using var collector = new TcpListener(IPAddress.Loopback, 0);
        collector.Start();
        await using var server = Application.Standalone(new()
        {
            ["NOTIFY_SOCKET"] = files.File("notify"),
            ["OTEL_EXPORTER_OTLP_ENDPOINT"] = $"http://{collector.LocalEndpoint}",
            ["OTEL_METRIC_EXPORT_INTERVAL"] = "1000",
            ["SERVER_JVMFLAGS"] = "-Dzookeeper.skipACL=yes",
        });
        await File.WriteAllLinesAsync(
            server.ConfigFile, File.ReadAllLines(server.ConfigFile).Except(["admin.enableServer=false"]));
        await server.StartAsync();
        await server.CallAsync("/fill");
        await server.CallAsync("/collect");
        var (collection, since) = (await server.CallAsync("/last-full-collection"), await UptimeAsync(server));

        // By now, an idle program would have compacted such a heap.
        await Deadline.UntilAsync(
            Application.Patience, "two looks of the trimmer",
            async () => await UptimeAsync(server) - since > 2.2 * HeapTrimmer.Interval);

        Assert.Equal(collection, await server.CallAsync("/last-full-collection"));
        Assert.Equal("", await server.CallAsync("/changed-variables"));
        Assert.Equal([server.Port], server.ListeningPorts());
        Assert.Equal(0, await server.StopAsync());
        Assert.Equal(0, systemd.Available);
        Assert.False(collector.Pending());
        Assert.DoesNotContain("skipACL", server.WholeOutput, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Throws")]
    [InlineData("Hangs")]
    public async Task A_faulty_log_does_not_disturb_the_server(string fault)
    {
        await using var server = Application.Standalone(new() { ["Trial__Log"] = fault });
        await server.StartAsync();

        Assert.StartsWith("/member-", await server.CallAsync("/ephemeral"), StringComparison.Ordinal);

        Assert.Equal(0, await server.StopAsync());
    }

    [Fact]
    public async Task The_culture_of_the_application_changes_no_answer()
    {
        var port = LoopbackPorts.Free();
        await using var server = Application.Standalone(null, "admin.enableServer=true", $"admin.serverPort={port}");
        await server.StartAsync();
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await client.PutAsync("/znode", "value");
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };

        string[] words = ["srvr", "mntr", "conf", "cons"], pages = ["/metrics", "/commands/mntr", "/commands/conf"];
        var answers = await Task.WhenAll([.. words.Select(server.AskAsync), .. pages.Select(http.GetStringAsync)]);

        Assert.Contains("clientPortListenBacklog=-1", answers[2], StringComparison.Ordinal);
        Assert.All(answers, answer => Assert.DoesNotMatch("\u2212|(?m)[\t /]\\d+,\\d+(/|$)", answer));
    }

    private static async Task<TimeSpan> UptimeAsync(ServerProcess server) => TimeSpan.FromMilliseconds(long.Parse(
        Regex.Match(await server.AskAsync("mntr"), @"zk_uptime\t(\d+)").Groups[1].Value, CultureInfo.InvariantCulture));
}
