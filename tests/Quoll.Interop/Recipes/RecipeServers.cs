using System.Runtime.CompilerServices;
using Quoll.Client;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;

[assembly: AssemblyFixture(typeof(RecipeServers))]

namespace Quoll.Interop.Recipes;

/// <summary>The servers for tests of the client and the recipes: one of Apache's, and three of Quoll's. The first test that needs them
/// starts them.</summary>
public sealed class RecipeServers : IAsyncDisposable
{
    // Tests look at parents that a recipe has just emptied, so no server may delete containers at a time of its own.
    private const string KeepContainers = "znode.container.checkIntervalMs=86400000";

    // Apache's server reads that setting only from a system property.
    private static readonly Dictionary<string, string> Flags = new() { ["JAVA_TOOL_OPTIONS"] = $"-D{KeepContainers}" };

    private readonly Lazy<Task<ServerProcess>> _apache;
    private readonly Lazy<Task<EnsembleRun>> _quoll;
    private int _roots;

    public RecipeServers()
    {
        _apache = new(() => ServerProcess.StartAsync(ServerKind.Apache, Flags, [.. Settings]));
        _quoll = new(() => EnsembleRun.StartAsync(
            new EnsemblePlan(ServerKind.Quoll, ServerKind.Quoll, ServerKind.Quoll)
            {
                Environment = _ => Flags,
                Timing = [.. Timing],
                Settings = [.. Settings],
            }));
    }

    /// <summary>Further lines of the configuration, for a test that creates its own servers.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>One of the sets of <see cref="Timeouts"/>, for Quoll's servers.</summary>
    public IReadOnlyList<string> Timing { get; init; } = Timeouts.Patient;

    /// <summary>
    /// Connects a new client whose paths are below a test's own znode. It chooses any of the servers, and that one may
    /// lag behind the others. So a test must sync this client before it reads what another client has written since.
    /// </summary>
    public async Task<ZooKeeperClient> ConnectAsync(ServerKind kind, string root)
    {
        var client = await ZooKeeperClient.ConnectAsync(new ZooKeeperClientOptions
        {
            ConnectionString = await AddressesAsync(kind) + root,
            SessionTimeout = Timeouts.Session,
        });
        return client;
    }

    /// <summary>Returns the addresses of the servers for a connection string.</summary>
    public async Task<string> AddressesAsync(ServerKind kind) =>
        kind == ServerKind.Apache ? (await _apache.Value).Address : (await _quoll.Value).Addresses;

    /// <summary>Returns one of the servers.</summary>
    internal async Task<ServerProcess> ServerAsync(ServerKind kind) =>
        kind == ServerKind.Apache ? await _apache.Value : (await _quoll.Value).Servers[0];

    /// <summary>Runs a test. If it fails, the output of Quoll's servers is in the message.</summary>
    public async Task ExplainAsync(ServerKind kind, Func<Task> test)
    {
        if (kind == ServerKind.Quoll)
            await (await _quoll.Value).ExplainAsync(test);
        else
            await test();
    }

    /// <summary>Creates a znode for a single test.</summary>
    public async Task<string> CreateRootAsync(ServerKind kind, [CallerMemberName] string test = "")
    {
        var root = $"/{test}-{Interlocked.Increment(ref _roots)}";
        await using var client = await ZooKeeperClient.ConnectAsync(await AddressesAsync(kind));
        await client.CreateAsync(root);
        return root;
    }

    /// <summary>
    /// Ends a session by resuming and closing it. Its own client must be unable to connect, or it could take the
    /// session back in between. For other clients, use <see cref="Faults.EndSessionAsync"/>.
    /// </summary>
    public async Task EndSessionAsync(ServerKind kind, ZooKeeperSession session)
    {
        var thief = await ZooKeeperClient.ConnectAsync(new ZooKeeperClientOptions
        {
            ConnectionString = await AddressesAsync(kind),
            ResumeSession = (session.Id, session.Password),
        });
        await thief.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        // A start that was skipped or has failed leaves no server, and its tests have reported that.
        if (_apache is { IsValueCreated: true, Value.IsFaulted: false })
            await (await _apache.Value).DisposeAsync();
        if (_quoll is { IsValueCreated: true, Value.IsFaulted: false })
            await (await _quoll.Value).DisposeAsync();
    }
}
