using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Admin;

/// <summary>Reads and writes by namespace, beside Apache's server.</summary>
public sealed class NamespaceMetricTests
{
    private static readonly OpCode[] Reads = [OpCode.Exists, OpCode.GetData, OpCode.GetChildren, OpCode.GetChildren2];
    private static readonly string[] Paths = ["/", "/team-a.b", "/app", "/app/größe", "/app/none", "/none"];

    [Fact, Trait("server", "Quoll")]
    public async Task The_same_steps_give_the_same_lines_in_mntr()
    {
        var expected = await LinesAfterStepsAsync(ServerKind.Apache);

        Assert.Equal(25, expected.Length);
        Assert.Equal(expected, await LinesAfterStepsAsync(ServerKind.Quoll));
    }

    [Theory, EachServer]
    public async Task Only_Quoll_escapes_bounds_and_hides_the_names(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        using var session = await RawSession.OpenAsync(server.EndPoint);
        for (var i = 0; i < 110; i++)
            await session.CreateAsync($"/team:{i}", "");
        var open = await LinesAsync(server);
        await session.AskAsync(Ask.SetAcl("/", -1, new AclLine(31, "ip", "127.0.0.1")));
        var closed = await LinesAsync(server);

        var (name, sums) = kind == ServerKind.Quoll ? ("team_x003A_0", (100, 1)) : ("team:0", (110, 110));
        Assert.Contains($"zk_sum_{name}_write_per_namespace\t7", open);
        Assert.Equal(sums, (open.Length / 5, closed.Length / 5));
    }

    private static async Task<string[]> LinesAfterStepsAsync(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        using var session = await RawSession.OpenAsync(server.EndPoint);
        await session.CreateAsync("/app", "data");
        await session.CreateAsync("/app", "fails");
        await session.CreateAsync("/app/größe", "äöü");
        await session.CreateAsync("/app/lock-", "ephemeral", flags: 3);
        await session.CreateBothAsync("/team-a.b", "/.gone");
        await session.CreateBothAsync("/app/fails", "/app");
        await session.SetAsync("/team-a.b", "more data", -1);
        await session.SetAsync("/", "no namespace", -1);
        await session.DeleteAsync("/.gone");
        foreach (var path in Paths)
        {
            foreach (var type in Reads)
                await session.AskAsync(Ask.Read(type, path));
            await session.AskAsync(Ask.GetAcl(path));
            await session.AskAsync(Ask.MultiRead(Ask.GetData(path), Ask.GetChildren(path)));
        }

        await session.DeleteAsync("/app/größe");
        await session.ChildrenAsync("/app");
        await session.CloseAsync();
        return await LinesAsync(server);
    }

    private static async Task<string[]> LinesAsync(ServerProcess server) =>
    [
        .. (await server.AskAsync("mntr")).Split('\n')
            .Where(line => line.Contains("_per_namespace\t", StringComparison.Ordinal)).Order(StringComparer.Ordinal),
    ];
}
