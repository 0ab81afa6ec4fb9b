using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Sessions;

/// <summary>Commands with the system's resolver. If its first name server is down, each lookup takes 5 s.</summary>
[Trait("server", "Quoll")]
public sealed class NameServerTests
{
    [Theory]
    [InlineData("ls", "/", "--timeout", "60s")]
    [InlineData("health")]
    public async Task A_command_connects_although_one_name_server_is_down(params string[] command)
    {
        using var names = new NameServerPair { Down = 1 };
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);

        using var program = ClientProgram.Start(names.Quoll([.. command, "--server", $"zk.test:{server.Port}"]));

        // On a slow machine, the server may need more than a probe's 2 s for its answer.
        var code = await program.EndAsync();
        Assert.True(
            code == 0 || $"{program}".Contains("accepted the connection", StringComparison.Ordinal), $"{program}");
    }

    [Theory]
    [InlineData("ls", "/")]
    [InlineData("health")]
    public async Task A_command_that_times_out_names_the_lookup(params string[] command)
    {
        using var names = new NameServerPair { Down = 2 };

        using var program = ClientProgram.Start(names.Quoll([.. command, "--timeout", "3s", "--server", "zk.test:1"]));

        Assert.NotEqual(0, await program.EndAsync());
        Assert.Contains("the lookup of the name zk.test has not finished", $"{program}", StringComparison.Ordinal);
        Assert.DoesNotContain("quorum", $"{program}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1), InlineData(2)]
    public async Task A_holder_keeps_its_lock_through_a_restart_while_name_servers_are_down(int down)
    {
        using var names = new NameServerPair();
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        using var program = ClientProgram.Start(names.Quoll(
            "lock", "/lock", "--server", $"zk.test:{server.Port}", "--timeout", "40s", "--",
            "sh", "-c", "echo held; read line"));
        await program.ExpectAsync("held");

        names.Down = down;
        server.Kill();
        await server.StartAsync();

        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var holder = Assert.Single((await client.GetChildrenAsync("/lock")).Names);
        var session = $"sid=0x{(await client.GetAsync($"/lock/{holder}")).Stat.EphemeralOwner:x}";
        await Deadline.UntilAsync(TimeSpan.FromMinutes(1), "the holder is back", async () =>
            (await server.AskAsync("cons")).Contains(session, StringComparison.Ordinal));
        program.Send("");
        Assert.Equal(0, await program.EndAsync());
    }
}
