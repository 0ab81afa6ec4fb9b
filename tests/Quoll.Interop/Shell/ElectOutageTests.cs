using Quoll.Interop.Security;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Shell;

/// <summary><c>elect</c> stays a candidate while it reaches no server, and says why.</summary>
[Trait("server", "Quoll")]
public sealed class ElectOutageTests
{
    private const string Job = "echo leads; exec sleep 600";

    [Fact]
    public async Task A_candidate_outlasts_an_outage_that_ends_lock_and_a_new_candidate()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        var shell = new QuollShell(server.Address);
        using var leader = shell.Start("elect", "/job", "--timeout", "4s", "--", "sh", "-c", Job);
        await leader.ExpectAsync("leads");
        await shell.DoAsync("create", "/busy");
        await shell.DoAsync("create", "-s", "/busy/a-lock-");
        using var waiter = shell.Start("lock", "/busy", "--timeout", "4s", "--", "true");
        await Deadline.UntilAsync(TimeSpan.FromMinutes(1), "a waiting client", async () =>
            (await shell.DoAsync("ls", "/busy"))[0].Contains(',', StringComparison.Ordinal));

        server.Kill();

        Assert.Equal(6, (await shell.RunAsync("elect", "/job", "--timeout", "1s", "--", "true")).Code);
        Assert.Equal(6, await waiter.EndAsync());
        await leader.ExpectAsync(IsReport);
        await server.StartAsync();
        await leader.ExpectAsync("leads");
        leader.Terminate();
        Assert.Equal(143, await leader.EndAsync());
    }

    [Fact]
    public async Task A_candidate_whose_key_is_revoked_points_to_its_certificate()
    {
        await using var ensemble = new InitEnsemble();
        await ensemble.StartAsync("app");
        await ensemble.RunAsync("cp -r prod/clients/app prod/clients/stolen");
        using var leader = new QuollShell(ensemble.Addresses).Start(
            "elect", "/app/job", "--client-configuration", $"{ensemble.FolderOf("stolen")}/client.cfg",
            "--timeout", "5s", "--", "sh", "-c", Job);
        await leader.ExpectAsync("leads");

        await ensemble.RunAsync("quoll init prod --revoke app");
        await Task.WhenAll(ensemble.Servers.Select(server => ensemble.RunAsync($"quoll reload {server.ConfigFile}")));

        await leader.ExpectAsync(IsReport);
        await leader.ExpectAsync(line => line.Contains("rejects your certificate", StringComparison.Ordinal));
    }

    private static bool IsReport(string line) => line.StartsWith("Cannot join the election", StringComparison.Ordinal);
}
