using Quoll.Client;
using Quoll.Server.Config;
using Quoll.Storage;
using Quoll.Tools.Backups;
using Quoll.Tools.Transactions;

namespace Quoll.Cli;

/// <summary>
/// Finds the data directory of running servers below <c>./quoll-data</c>. An address does not identify it, because
/// unrelated servers use the same default port. A directory matches only if its log contains the caller's own session.
/// </summary>
internal static class TrialData
{
    private const string Root = ServerConfigReader.DefaultDataDir;

    /// <summary>Returns the directory of the servers of <c>--server</c>, and tells the user; null if none.</summary>
    public static async Task<string?> FindAsync(Invocation invocation)
    {
        if (!Directory.Exists(Root))
            return null;
        var servers = await ShellSurvey.AskAsync(invocation, invocation.Servers);
        if (!servers.Any(server => server.Serves))
            return null;
        try
        {
            var directory = await FindAsync(invocation, await invocation.ConnectAsync());
            if (directory is not null)
                invocation.Console.Note($"Reading the files in {directory}");
            return directory;
        }
        catch (ZooKeeperException e)
        {
            invocation.Console.Note($"This command reads the server's data files, but skipped those in ./{Root}. "
                + $"It could not connect to check that they belong to this server: {e.Message}");
            return null;
        }
    }

    /// <summary>Returns a directory with all changes up to the start of the client's session; null if none.</summary>
    public static async Task<string?> FindAsync(Invocation invocation, ZooKeeperClient client)
    {
        var session = (await client.GetSessionAsync(invocation.Stop)).Id;
        return await Task.Run(
            () => Candidates().FirstOrDefault(directory => HasSession(invocation, directory, session)),
            invocation.Stop);
    }

    /// <exception cref="UsageException">No directory belongs to the servers of <c>--server</c>.</exception>
    public static async Task<string> RequireAsync(Invocation invocation, string where) =>
        await FindAsync(invocation) ?? throw NotFound(where);

    /// <summary>The error if no directory matches; <paramref name="where"/> names the argument for one.</summary>
    public static UsageException NotFound(string where) => new(
        "The server's data files were not found. Run this command on the server's machine, and pass its zoo.cfg or its "
        + $"data directory {where}."
        + (Directory.Exists(Root) ? $" ./{Root} is used by default only while its server is running." : ""));

    private static IEnumerable<string> Candidates() =>
        Below(Root, "ensemble-*").SelectMany(ensemble => Below(ensemble, "server-*")).Prepend(Root)
            .Where(directory => Directory.Exists(Path.Combine(directory, DataFiles.Version)));

    private static IEnumerable<string> Below(string parent, string pattern) => Directory.Exists(parent)
        ? Directory.EnumerateDirectories(parent, pattern, new EnumerationOptions()).Order(StringComparer.Ordinal)
        : Enumerable.Empty<string>();

    private static bool HasSession(Invocation invocation, string directory, long session)
    {
        try
        {
            var found = false;
            DirectoryPast.ReadAll(BackupSource.In(directory, directory), txn =>
            {
                invocation.Stop.ThrowIfCancellationRequested();
                found |= DecodedTxn.Read(txn, _ => false).Header.ClientId == session;
            });
            return found;
        }
        catch (Exception e)
            when (e is StorageException or InvalidDataException or IOException or UnauthorizedAccessException)
        {
            invocation.Console.Note($"Skipped {directory}: {e.Message}");
            return false;
        }
    }
}
