using System.Diagnostics;
using System.Net.Sockets;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Ensembles.RandomFaults;

/// <summary>Checks that a silent client loses its session in time, although its socket still accepts events.</summary>
internal static class FrozenClient
{
    private const int PersistentWatch = 0;

    // Expiry is rounded up to a tick (2 s), and waits for the learners' reports (1 s) and for an old lease (1.8 s).
    public static readonly TimeSpan ExpiresWithin = SessionLedger.Timeout + TimeSpan.FromSeconds(4.8);

    // A pause may restart the timeouts. Servers that all confirm a write within half a lease have made none.
    private static readonly TimeSpan LongestStep = TimeSpan.FromSeconds(0.9);

    /// <summary>Returns false if a connection broke, so that the time could not be measured.</summary>
    public static async Task<bool> TryAsync(EnsembleRun ensemble, ServerProcess at, Action<string> note)
    {
        var writers = new List<RawSession>();
        try
        {
            foreach (var server in ensemble.Servers)
                writers.Add(await RawSession.OpenAsync(server.EndPoint, LockLoad.Patient));
            using var frozen = await RawClient.DialAsync(at.EndPoint);
            await frozen.ShakeHandsAsync(SessionLedger.TimeoutMs);
            var path = $"{LockLoad.Parent}/frozen-{frozen.SessionId:x}";
            LockLoad.Expect(await frozen.CallAsync(Ask.Create(path, "", CreateMode.Ephemeral)));
            LockLoad.Expect(await frozen.CallAsync(Ask.AddWatch(path, PersistentWatch)));
            var silent = Stopwatch.StartNew();
            await UntilGoneAsync(writers, path);
            note($"the frozen client lost its session after {silent.Elapsed.TotalSeconds:0.0} s");
            return true;
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            note($"the frozen client was not measured: {e.Message}");
            return false;
        }
        finally
        {
            writers.ForEach(writer => writer.Dispose());
        }
    }

    // Counts only unbroken service under one leader, so that an overloaded machine cannot make the expiry seem late.
    private static Task UntilGoneAsync(List<RawSession> writers, string path)
    {
        var (served, epoch, step) = (TimeSpan.Zero, 0L, Stopwatch.StartNew());
        return Deadline.UntilAsync(TimeSpan.FromMinutes(2), "the frozen client loses its session", async () =>
        {
            var replies = await Task.WhenAll(writers.Select(writer => writer.SetAsync(path, "", -1)));
            if (replies.Any(reply => LockLoad.Expect(reply, ErrorCode.NoNode).Error == ErrorCode.NoNode))
                return true;

            var (took, newest) = (step.Elapsed, replies.Max(reply => reply.Zxid >> 32));
            step.Restart();
            var isSteady = took < LongestStep && newest == epoch;
            Assert.False(isSteady && served > ExpiresWithin, $"a frozen client still has its session after {served}");
            (served, epoch) = (isSteady ? served + took : TimeSpan.Zero, newest);
            return false;
        });
    }
}
