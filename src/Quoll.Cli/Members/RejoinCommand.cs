using System.CommandLine;
using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Server.Config;
using Quoll.Server.Files;
using Quoll.Server.Host;
using Quoll.Storage;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Cli.Members;

/// <summary><c>quoll rejoin</c>: lets a server give up its history, and take that of another server.</summary>
internal static class RejoinCommand
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100);

    public static Command Create(ShellContext shell)
    {
        var file = new Argument<string>("file") { Description = "The configuration file of the server on this machine." };
        var from = new Option<long>("--from")
        {
            Description = "The id of the server whose data to adopt.",
            HelpName = "id",
            Required = true,
        };
        var wait = new Option<TimeSpan?>("--wait")
        {
            Description =
                "How long to wait until a running server has copied the data; by default 1m. With 0, do not wait for "
                + "the copy.",
            HelpName = "time",
            CustomParser = result => Duration.Parse(result, isSeconds: true),
        };
        var help = "Replace this server's data with another server's. "
            + "Writes that exist only on this server are lost. The old data files are set aside, not deleted.\n"
            + "quoll rejoin /etc/quoll/zoo.cfg --from 2";
        return shell.Define("rejoin", help, async invocation =>
        {
            if (shell.Settings.IsServerGiven(invocation.Parsed))
                throw new UsageException("rejoin changes a server's files. Run it on that machine, without --server.");
            var config = Read(invocation.Get(file));
            var rejoining = Open(invocation, config, invocation.Get(file), invocation.Get(from));
            if (rejoining.IsServerRunning)
                await ConfirmUnlessOutAsync(invocation, config);
            if (rejoining.Progress == RejoinProgress.Emptied)
            {
                invocation.Console.Line(
                    "An earlier rejoin has already emptied this server. Its old data is kept in "
                    + $"{rejoining.Directory}.");
            }

            var folder = rejoining.Request(invocation.Get(from));
            if (rejoining.IsServerRunning)
                await FollowAsync(invocation, rejoining, folder, invocation.Get(wait) ?? TimeSpan.FromMinutes(1));
            else
                invocation.Console.Line(
                    "Rejoin scheduled. The server is not running. At its next start, it moves its snapshots and logs "
                    + $"to {folder}. Start it as a Quoll server; Apache ZooKeeper would ignore the request.");
        }, file, from, wait);
    }

    private static ServerConfig Read(string file)
    {
        if (!File.Exists(file))
            throw new UsageException($"{file} does not exist.");
        var read = ServerConfigReader.ReadForTool(file, Environment.GetEnvironmentVariable);
        return read.Config ?? throw new UsageException(string.Join('\n', read.Errors));
    }

    // The usual slip is the wrong machine.
    private static async Task ConfirmUnlessOutAsync(Invocation invocation, ServerConfig config)
    {
        if (invocation.Shell.Settings.Yes(invocation.Parsed))
            return;
        SurveyedServer server;
        try
        {
            server = await ShellSurvey.AskAsync(
                invocation, ServerAccess.Adopt(invocation, config) ?? OwnAddress.Of(config));
        }
        catch (UsageException e)
        {
            invocation.Console.Note(e.Message);
            server = new(OwnAddress.Of(config), Contact.Distrusted);
        }

        if (server.HasRole || server.Contact != Contact.Answered)
        {
            var state = server.HasRole ? $"serves the ensemble's data, as a {server.Mode}" : "may serve clients";
            invocation.Confirm($"Server {config.Quorum.ServerId} at {server.Name} {state}. Empty it?");
        }
    }

    private static Rejoining Open(Invocation invocation, ServerConfig config, string file, long from)
    {
        if (new StartChecks(config, NullLogger.Instance).WithCurrentMembers.Quorum.Ensemble is not { } list)
            throw new UsageException($"{file} has no server.N entries: a standalone server has no ensemble to rejoin.");
        var rejoining = new Rejoining(config.Storage);
        var isRunning = rejoining.IsServerRunning;

        // A stopped server may have missed a reconfig, so its file may be newer than the list that it has stored.
        var second = isRunning ? list : config.Quorum.Ensemble ?? list;
        long[] others = [.. list.Members.Keys.Union(second.Members.Keys).Except([config.Quorum.ServerId]).Order()];
        if (!others.Contains(from))
        {
            throw new UsageException($"--from {from}: expected the id of one of the other servers "
                + $"({string.Join(", ", others)}) in this server's member list."
                + (isRunning ? " A list that reconfig has stored overrides the configuration file." : ""));
        }

        if (!isRunning)
            RefuseApache(config);
        if (!Directory.Exists(rejoining.Directory))
            throw new ShellException($"{rejoining.Directory} does not exist, so this server has no data to replace.");
        var isStored = list.Members.ContainsKey(from);
        if (isStored != second.Members.ContainsKey(from))
            invocation.Console.Note(WarningOfLists(file, from, isStored));
        return rejoining;
    }

    private static string WarningOfLists(string file, long from, bool isStored)
    {
        const string Stored = "the member list that reconfig has stored on this server";
        var (has, lacks) = isStored ? (Stored, file) : (file, Stored);
        return $"Warning: server {from} is in {has}, but not in {lacks}. Either list may be out of date. Before you "
            + $"start this server, check that quoll config lists server {from}. If it does not, run quoll rejoin again "
            + "with a member's id; otherwise this server is emptied, and cannot join.";
    }

    // Apache's server ignores the request. It would stay, and set the history aside at some later start of Quoll.
    private static void RefuseApache(ServerConfig config)
    {
        var sign = DataDirectory.ForeignWriter(Path.Combine(config.Storage.LogDir, DataFiles.Version))
            ?? (NewPorts.IsClientPortTaken(config) ? "another server is using the client port" : null);
        if (sign is not null)
            throw new ShellException($"Nothing was changed: {sign}. Stop that server, and run quoll rejoin again.");
    }

    private static async Task FollowAsync(Invocation invocation, Rejoining rejoining, string folder, TimeSpan wait)
    {
        var forRequest = TimeSpan.FromSeconds(Math.Max(wait.TotalSeconds, 30));
        if (!await ReachesAsync(rejoining, RejoinProgress.Emptied, forRequest, invocation.Stop))
        {
            throw new ShellException(
                "The server has not processed the rejoin request yet. The request remains in its data directory. "
                + "Read the server's log.");
        }

        invocation.Console.Line($"The server's old snapshots and logs are in {folder}.");
        invocation.Console.Flush();
        if (await ReachesAsync(rejoining, RejoinProgress.Done, wait, invocation.Stop))
            invocation.Console.Line("The server has copied the ensemble's data.");
        else if (wait == TimeSpan.Zero)
            invocation.Console.Line("The server is waiting to copy the ensemble's data.");
        else
            throw StillWaits();
    }

    private static ShellException StillWaits() => new(
        "The server is still waiting to copy the ensemble's data. Check that the ensemble has a leader.\n"
        + "If the servers use quorum TLS or Kerberos, add this server's server.N entry to the leader's "
        + "configuration.\n"
        + "If this server previously ran standalone or as the only voter, and the leader runs Apache ZooKeeper, "
        + "restart the leader to begin a new epoch.");

    private static async Task<bool> ReachesAsync(Rejoining rejoining, RejoinProgress step, TimeSpan wait, CancellationToken stop)
    {
        var clock = Stopwatch.StartNew();
        while (rejoining.Progress < step && clock.Elapsed < wait)
            await Task.Delay(LookEvery, stop);
        return rejoining.Progress >= step;
    }
}
