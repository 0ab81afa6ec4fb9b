using System.Diagnostics;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using System.Text.Json;
using Quoll.Admin.Shapes;
using Quoll.Server.Status;
using Quoll.Tools.StatusClient;

namespace Quoll.Cli;

/// <summary>Reads the feed of changes at the port for clients. If a server fails, it continues at the next.</summary>
/// <param name="invocation">The command.</param>
/// <param name="query">The parameters, without <c>after</c>.</param>
/// <param name="take">Receives each line, except errors.</param>
internal sealed class FeedClient(Invocation invocation, string query, Action<FeedLine> take)
{
    /// <summary>The number of consecutive attempts that may open the feed without advancing it.</summary>
    private const int MaxStalls = 5;

    /// <summary>Before the first line, a server may have to read snapshots.</summary>
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private long _lines;

    /// <summary>The position: at first the user's, and then the zxid of the last line.</summary>
    public required string After { get; set; }

    /// <param name="waits">After the feed has started, wait for servers that may come back.</param>
    /// <exception cref="ShellException">No server can continue the feed.</exception>
    public async Task RunAsync(bool waits)
    {
        var (start, timeout) = (Stopwatch.GetTimestamp(), invocation.Timeout);
        var stalls = 0;
        for (var told = ""; ; await Task.Delay(Pause, invocation.Stop))
        {
            var (before, position, faults) = (_lines, After, new List<(string Server, Fault Fault)>());
            foreach (var server in invocation.Servers)
            {
                if (await TryReadAsync(server) is not { } fault)
                    return;
                faults.Add((server, fault));
            }

            var reasons = string.Join('\n', faults.Select(each => $"{each.Server}: {each.Fault.Text}"));
            stalls = After == position ? stalls + 1 : 0;
            var isStuck = _lines == before || stalls >= MaxStalls;
            var goesOn = _lines == 0 ? Stopwatch.GetElapsedTime(start) < timeout : waits || !isStuck;
            if (!goesOn || !faults.Exists(each => MayPass(each.Fault)))
                throw new ShellException(_lines == 0 ? reasons : $"{reasons}\nThe feed has stopped after {After}.");
            if (isStuck && reasons != told)
                invocation.Console.Note($"{reasons}\nReconnecting. The output will resume after zxid {After}.");
            told = isStuck ? reasons : "";
        }
    }

    private static bool MayPass(Fault fault) => fault.Code is "silent" or "no-quorum" or "busy" or "signed-out";

    // Returns null at the end of the feed.
    private async Task<Fault?> TryReadAsync(string server)
    {
        await using var survey = new ShellSurvey(invocation);
        var asked = await survey.Questions.AskStateAsync(server, invocation.Stop);
        if (!asked.Serves)
            return new("silent", asked.Answers ? asked.Mode : asked.Why);
        if (!asked.IsQuoll)
            return new("apache", "it runs Apache's server, which has no change feed. Try addWatch.");
        var pass = await survey.Questions.PassFor(server);
        if (survey.Failures.TryGetValue(server, out var failure))
            return new("silent", failure);
        await using var lines = ReadAsync(survey.Questions.Words, server, $"changes?after={After}&{query}&{pass}")
            .GetAsyncEnumerator();
        while (true)
        {
            if ((await TryMoveAsync(lines) ?? lines.Current.Error) is { } fault)
                return fault;
            take(lines.Current);
            (After, _lines) = (lines.Current.Zxid, _lines + 1);
            if (lines.Current.Type == FeedLine.End)
                return null;
        }
    }

    private async Task<Fault?> TryMoveAsync(IAsyncEnumerator<FeedLine> lines)
    {
        const string Closed = "the server closed the connection; it may be stopping";
        try
        {
            return await lines.MoveNextAsync() ? null : new("silent", Closed);
        }
        catch (Exception e) when (e is IOException or SocketException or AuthenticationException or JsonException)
        {
            return new("silent", e is IOException or JsonException ? Closed : e.GetBaseException().Message);
        }
        catch (OperationCanceledException) when (!invocation.Stop.IsCancellationRequested)
        {
            return new("silent", "timed out waiting for the change feed");
        }
    }

    private async IAsyncEnumerable<FeedLine> ReadAsync(FourLetterWord words, string server, string question)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(invocation.Stop);
        end.CancelAfter(FirstTimeout);
        await using var stream = await words.OpenAsync(server, end.Token);
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"{ViewQuestion.Word} {question}\n"), end.Token);
        using var reader = new StreamReader(stream, bufferSize: 1 << 16);
        while (await reader.ReadLineAsync(end.Token) is { } line)
        {
            // The time in which this program waits for its own reader does not count.
            end.CancelAfter(System.Threading.Timeout.Infinite);
            yield return JsonSerializer.Deserialize(line, FeedJson.Default.FeedLine)!;
            end.CancelAfter(Timeout);
        }
    }
}
