using System.Net.Security;
using Quoll.Protocol;
using Quoll.Server.Config;
using Quoll.Server.Files;
using Quoll.Tools.Backups;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Cli;

/// <summary>Asks a running server how far its files must reach, because a member confirms writes before them.</summary>
internal static class OwnServer
{
    private static readonly TimeSpan Patience = FourLetterWord.UsualLimit;

    /// <summary>Returns the server's answer, and the zxid to wait for; null if the answer names none.</summary>
    public static async Task<(SurveyedServer Answer, Zxid? End)> AskAsync(
        Invocation invocation, string server, Func<SslClientAuthenticationOptions>? tls)
    {
        var words = new FourLetterWord(tls) { ConnectLimit = Patience }.Within(invocation.Timeout);
        var answer = (await ShellSurvey.AskAsync(words, [server], invocation.Stop))[0];

        // A full disk gets no further, and the disks of all members tend to fill together.
        var isFull = answer.Field("Disk") == "full" && answer.Role != ServerRole.Standalone;
        var end = isFull ? answer.Logged : answer.Zxid;
        var lack = end < answer.Zxid ? $"lack the confirmed changes up to 0x{answer.Zxid:x}" : "may lack later changes";
        if (isFull)
            invocation.Console.Note($"The disk of {server} is full, so its files end at zxid 0x{end:x}. They {lack}.");

        return (answer, end is { } zxid ? new Zxid(zxid) : null);
    }

    /// <summary>Waits until the files have all that their server has confirmed, or says why they may not.</summary>
    /// <param name="invocation">The command.</param>
    /// <param name="files">The server's files.</param>
    /// <param name="data">The configuration file or data directory that the user has named.</param>
    public static async Task AwaitAsync(Invocation invocation, BackupSource files, string data)
    {
        // The server's own note says whom to ask, because --server may name the target of a restore.
        if (AheadNote.Read(files.Disk, files.DataDir, files.Snapshots) is not var (server, needsTls))
            return;
        if (files is { HasLog: false, Server: null })
        {
            invocation.Console.Note($"{files.Logs} has no log, so the changes after the last snapshot are missing.");
            return;
        }

        var (tls, obstacle) = needsTls ? FindTls(invocation, data) : default;
        if (obstacle is null)
        {
            var (answer, end) = await AskAsync(invocation, server, tls);
            if (answer.Contact is Contact.Late or Contact.Unreached)
            {
                throw new ShellException(
                    $"{server} has not answered for {(invocation.Timeout ?? Patience).TotalSeconds} s, so its files "
                    + "may lack confirmed writes. Use the files of another member, or stop this server.");
            }

            // The files may be a container's volume, and the address that of a server on its host.
            var isStranger = answer.Serves && (!answer.IsQuoll || answer.Role == ServerRole.Standalone);
            if (!isStranger && end is { } last)
            {
                var running = files with { Server = server, Ask = () => Task.FromResult(last) };
                await new LogProof(running, TimeProvider.System).AwaitAsync(last, invocation.Stop);
            }

            obstacle = isStranger ? "another server answers there" : answer.Why is "" ? null : answer.Why;
        }

        if (obstacle is not null)
            invocation.Console.Note($"{server} cannot be asked, so its files may lack its last writes: {obstacle}");
    }

    private static (Func<SslClientAuthenticationOptions>? Tls, string? Obstacle) FindTls(
        Invocation invocation, string data)
    {
        var config = Directory.Exists(data)
            ? null
            : ServerConfigReader.ReadForTool(data, Environment.GetEnvironmentVariable).Config;
        try
        {
            return (invocation.Tls ?? ClientConfiguration.Read(config?.ClientConfigurationFile).Tls) is { } tls
                ? (tls, null)
                : (null, "it needs TLS. Name a zoo.cfg with clientConfigurationFile, or add --client-configuration.");
        }
        catch (UsageException e)
        {
            return (null, e.Message);
        }
    }
}
