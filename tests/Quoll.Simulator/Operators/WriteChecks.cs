using System.Text;
using System.Text.RegularExpressions;

namespace Quoll.Simulator.Operators;

/// <summary>Checks what becomes of confirmed writes, whatever an operator has done.</summary>
internal sealed partial class WriteChecks(Simulation simulation)
{
    /// <summary>A server that runs for so long (µs) after a write has saved a commit mark that covers it.</summary>
    private const long UntilSaved = 1_300_000;

    private readonly HashSet<string> _confirmed = [];
    private readonly Dictionary<SimServer, HashSet<string>> _marked = simulation.Servers.ToDictionary(
        server => server, _ => new HashSet<string>());

    public int Confirmed { get; private set; }

    public void OnConfirmed(SimServer server, string path)
    {
        Confirmed++;
        _confirmed.Add(path);
        var life = server.Life;
        simulation.After(UntilSaved, () =>
        {
            if (server.Life == life && server.ServesChanges && Has(server, path))
                _marked[server].Add(path);
        });
    }

    /// <summary>The writes of which that disk had the only copy are exempt from now on.</summary>
    public void OnDiskReplaced(SimServer server)
    {
        _marked[server].Clear();
        _confirmed.IntersectWith(InFiles((_, _) => true));
    }

    public void OnRejoin(SimServer server) => _marked[server].Clear();

    /// <summary>Each confirmed write is in a file.</summary>
    public void CheckDisks()
    {
        if (_confirmed.Except(InFiles((_, _) => true)).FirstOrDefault() is { } lost)
            simulation.Report($"{lost} was confirmed, and is in no file");
    }

    /// <summary>
    /// Servers with one leader and one zxid have one tree. A server gives up no write up to its mark by itself, unless
    /// its leader acts as Apache's or its record is lost: it cannot notice every conflict then.
    /// </summary>
    public void CheckTrees()
    {
        var serving = simulation.Servers.Where(server => server.ServesChanges && server.Peer!.State is not null).ToList();
        if (simulation.Traits.OtherMakes)
            return;
        foreach (var group in serving.GroupBy(server => (server.Peer!.Follows ?? server.Id, server.Peer.LastProcessed)))
        {
            if (group.DistinctBy(server => server.Peer!.Introspection.Digest).Count() > 1)
                simulation.Report($"servers with the leader and zxid {group.Key} have different trees");
        }

        foreach (var server in serving)
        {
            if (_marked[server].FirstOrDefault(path => !Has(server, path)) is { } lost)
                simulation.Report($"server {server.Id} has given up {lost} without a command");
        }
    }

    /// <summary>All servers serve one tree. Each confirmed write is in it, or in a folder that a log has named.</summary>
    /// <param name="mustServeAll">No write may be only in a folder.</param>
    public void CheckEnd(bool mustServeAll)
    {
        if (simulation.Violations.Count > 0)
            return;
        if (!simulation.RunUntil(AreEqual, 20_000))
            simulation.Report("the servers have different trees for good");
        var kept = mustServeAll ? [] : InNamedFolders();
        if (_confirmed.Except(kept).FirstOrDefault(path => !Has(simulation.Servers[0], path)) is { } lost)
            simulation.Report($"{lost} was confirmed, and is neither served nor in a folder that a log has named");
    }

    /// <summary>The writes in the folders that the servers have set aside, and have named in their logs.</summary>
    public HashSet<string> InNamedFolders() =>
        InFiles((server, path) => server.Lanes.NamedFolders.Exists(path.StartsWith));

    public bool AreEqual() => simulation.Servers.All(server => server.ServesChanges)
        && simulation.Servers.DistinctBy(server => server.Peer!.Introspection.Digest).Count() == 1;

    private static bool Has(SimServer server, string path) =>
        server.Peer!.Introspection.Tree.Find(Encoding.UTF8.GetBytes(path)) != 0;

    [GeneratedRegex(@"/s\d-\d+-\d+\.")]
    private static partial Regex WrittenPath();

    // Logs and snapshots have each path as plain text.
    private HashSet<string> InFiles(Func<SimServer, string, bool> counts) =>
    [
        .. from server in simulation.Servers
           from file in server.Disk.Paths
           where counts(server, file)
           from Match match in WrittenPath().Matches(Encoding.Latin1.GetString(server.Disk.Get(file)))
           select match.Value,
    ];
}
