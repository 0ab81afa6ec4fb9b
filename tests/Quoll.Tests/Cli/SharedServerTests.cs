using Quoll.Cli;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Cli;

/// <summary>The local servers on which a job may not take its lock unless it names them.</summary>
public sealed class SharedServerTests
{
    [Theory]
    [InlineData(1, "", true)]
    [InlineData(1, "/app", true)]
    [InlineData(3, "", false)]
    public async Task Only_a_server_without_members_is_standalone(int servers, string root, bool isStandalone)
    {
        await using var zk = await Ensembles.StartAsync(new() { Servers = servers });
        await using var client = zk.CreateClient(
            options => options with { ConnectionString = options.ConnectionString + root });

        Assert.Equal(isStandalone, await RunCommands.IsStandaloneAsync(client, TestContext.Current.CancellationToken));
    }
}
