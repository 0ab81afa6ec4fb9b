using System.Diagnostics;
using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Samples;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Frameworks;

/// <summary>Three servers, and the processes of samples that use them.</summary>
[Trait("server", "Quoll")]
public abstract class RunningSamples(params string[] settings) : IAsyncLifetime
{
    /// <summary>For a test that waits for a session's timeout. The samples cannot ask for a short one.</summary>
    protected const string ShortSessions = "maxSessionTimeout=10000";

    private readonly List<ClientProgram> _programs = [];

    private protected EnsembleRun Ensemble { get; private set; } = null!;

    protected ZooKeeperClient Client { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Failover(3, settings));
        Client = await ZooKeeperClient.ConnectAsync(Ensemble.Addresses);
    }

    public async ValueTask DisposeAsync()
    {
        _programs.ForEach(program => program.Dispose());
        await Client.DisposeAsync();
        await Ensemble.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    private protected ClientProgram Start(string sample, params string[] arguments)
    {
        var command = new ProcessStartInfo(SampleProgram.Built(sample), arguments);
        command.Environment["ConnectionStrings__zookeeper"] = Ensemble.Addresses;
        command.Environment["Logging__LogLevel__Default"] = "Error";
        command.Environment["DOTNET_hostBuilder__reloadConfigOnChange"] = "false";
        _programs.Add(ClientProgram.Start(command));
        return _programs[^1];
    }

    protected async Task KillLeaderAsync() => (await Ensemble.LeaderAsync()).Kill();

    protected Task UntilAsync(string what, Func<Task<bool>> holds) =>
        Deadline.UntilAsync(TimeSpan.FromMinutes(2), what, holds, () => string.Join("\n----\n", _programs));
}
