using System.Globalization;
using System.Threading.Channels;
using Quoll.Client;

namespace Quoll.Samples;

/// <summary>The servers, arguments and input of a demonstration or a role.</summary>
public sealed record SampleRun
{
    private static readonly TimeSpan FindsServerWithin = TimeSpan.FromSeconds(5);

    /// <summary>The addresses of the servers.</summary>
    public required string ConnectionString { get; init; }

    /// <summary>The servers run in this process, and may need a while to start.</summary>
    public bool HasOwnServers { get; init; }

    /// <summary>How long a process may be silent before the servers consider it dead.</summary>
    public required TimeSpan SessionTimeout { get; init; }

    /// <summary>The role's arguments from the command line.</summary>
    public required IReadOnlyList<string> Arguments { get; init; }

    /// <summary>The lines of standard input.</summary>
    public required ChannelReader<string> Input { get; init; }

    /// <summary>The processes that this one has started.</summary>
    public required Fleet Fleet { get; init; }

    /// <summary>Fires when the program must stop.</summary>
    public required CancellationToken Stop { get; init; }

    /// <summary>Connects a new client, with its own session.</summary>
    public ValueTask<ZooKeeperClient> ConnectAsync() => ZooKeeperClient.ConnectAsync(
        new ZooKeeperClientOptions { ConnectionString = ConnectionString, SessionTimeout = SessionTimeout }, Stop);

    /// <summary>
    /// Checks that a server answers, and creates the path at the end of the connection string, which is the root of all other paths.
    /// </summary>
    public async Task OpenAsync()
    {
        var servers = ConnectionString.Split('/', StringSplitOptions.RemoveEmptyEntries);
        await using var client = await ZooKeeperClient.ConnectAsync(
            new ZooKeeperClientOptions { ConnectionString = servers[0], RequestTimeout = FindsServerWithin }, Stop);
        for (var depth = 2; depth <= servers.Length; depth++)
            await client.TryCreateAsync($"/{string.Join('/', servers[1..depth])}", cancellationToken: Stop);
    }

    /// <summary>Starts a process of this same program in a role, and copies its output to this one's.</summary>
    /// <param name="role">The role's name.</param>
    /// <param name="arguments">The role's arguments.</param>
    public Actor Start(string role, params string[] arguments) => Start(Console.WriteLine, role, arguments);

    /// <summary>Starts a process of this same program, in a role.</summary>
    /// <param name="said">Called with each line that the process prints.</param>
    /// <param name="role">The role's name.</param>
    /// <param name="arguments">The role's arguments.</param>
    public Actor Start(Action<string> said, string role, params string[] arguments) => Fleet.Start(
        said,
        [
            role, .. arguments, "--attended", "--connect", ConnectionString,
            "--session-timeout", SessionTimeout.TotalSeconds.ToString(CultureInfo.InvariantCulture),
        ]);
}
