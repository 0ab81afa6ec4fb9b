using Quoll.Interop.Servers;

namespace Quoll.Interop.Shell;

/// <summary><c>doctor</c> warns of leaked watches and children, and still exits with 0.</summary>
public sealed class LeakWarningTests
{
    private const int Watches = 400_000;

    [Fact, Trait("server", "Quoll")]
    public async Task Only_a_caller_who_may_ask_learns_the_client_and_the_path()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, "4lw.commands.whitelist=srvr,mntr");
        Assert.DoesNotMatch("watches|children", await DoctorAsync(server, ServerGroup.Super));
        using var leaker = await LeakAsync(server);

        var (named, hidden) = (await DoctorAsync(server, ServerGroup.Super), await DoctorAsync(server));

        Assert.Matches($@"warning .*:{leaker.LocalPort} \(session 0x{leaker.SessionId:x}\) has {Watches} watch", named);
        Assert.Matches("warning +/tasks has 2 children", named);
        Assert.DoesNotContain("--auth", named, StringComparison.Ordinal);
        Assert.Matches($"warning .* has {Watches} watches for", hidden);
        Assert.Matches("warning +A znode has so many children", hidden);
        Assert.DoesNotMatch($"/tasks|{leaker.SessionId:x}", hidden);
    }

    [Fact, Trait("server", "Apache")]
    public async Task The_watches_of_Apaches_server_are_judged_by_their_number()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Apache);
        using var leaker = await LeakAsync(server);

        Assert.Matches($"warning .* has {Watches} watches for .*\n.*wchc", await DoctorAsync(server));
    }

    private static async Task<RawClient> LeakAsync(ServerProcess server)
    {
        var client = await RawClient.OpenAsync(server.Port);
        await client.DoAsync(Ask.Create("/tasks"));
        foreach (var letter in "ab")
            await client.DoAsync(Ask.Create($"/tasks/{new string(letter, 600_000)}"));
        foreach (var paths in Enumerable.Range(0, Watches).Select(number => $"/w{number}").Chunk(50_000))
            await client.DoAsync(Ask.SetWatches(0, [], paths, []));
        return client;
    }

    private static async Task<string> DoctorAsync(ServerProcess server, params string[] arguments) =>
        string.Join('\n', await new QuollShell(server.Address).DoAsync(["doctor", .. arguments]));
}
