using Quoll.Core.Quorum;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Zab;

/// <summary>The steps of operators and their clients on a stepped ensemble.</summary>
internal static class Chores
{
    /// <summary>Stops a server in order, if it runs.</summary>
    public static void Stop(this SteppedEnsemble ensemble, long id)
    {
        if (!ensemble[id].IsUp)
            return;
        ensemble[id].Do(peer => peer.OnStopping());
        ensemble.Crash(id);
    }

    /// <summary>Starts a server again with this list; null for a standalone server.</summary>
    public static void Restart(this SteppedEnsemble ensemble, long id, EnsembleConfig? list)
    {
        ensemble.Stop(id);
        ensemble[id].Configure(list);
        ensemble.Start(id);
    }

    public static void Rejoin(this SteppedEnsemble ensemble, long id, long from, bool isRunning)
    {
        if (!isRunning)
            ensemble.Stop(id);
        ensemble[id].RequestRejoin(from);
        if (isRunning)
            ensemble[id].Do(peer => peer.OnRejoinRequested());
        else
            ensemble.Start(id);
    }

    /// <summary>Creates a znode through a server, which must confirm it.</summary>
    public static void Write(this SteppedEnsemble ensemble, long id, string path) =>
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(ensemble.Client(id), Ask.Create(path)));
}
