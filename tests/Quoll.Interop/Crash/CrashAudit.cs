using System.Globalization;
using System.Net;
using Quoll.Protocol;
using Quoll.Simulator.Checks;

namespace Quoll.Interop.Crash;

/// <summary>Checks that a restarted server has everything that it acknowledged before.</summary>
internal static class CrashAudit
{
    public static async Task RunAsync(IPEndPoint at, RawSession session, Ledger ledger)
    {
        // Another server of the ensemble may have acknowledged the writes.
        Assert.Equal(ErrorCode.Ok, (await session.SyncAsync()).Error);

        // Must come first, before a session can expire.
        await CheckEphemeralsAsync(at, session, ledger);

        // The ledger checks that this zxid is above all earlier ones.
        await ledger.CountAsync(session, "/crash", (await session.GetAsync("/crash"))!.Version);

        Dictionary<string, ZnodeState> znodes = [];
        await ledger.History.AssertExplainsAsync(async () =>
        {
            znodes = await SyncAndReadAsync(session, ledger);
            return znodes.ToDictionary(each => each.Key, each => new Register(each.Value.Version, each.Value.Data));
        });
        foreach (var (path, state) in znodes)
            ledger.NoteRead(path, state);
        CheckPairsAndZxids(znodes);
        CheckSequence(znodes);
    }

    // These sessions were alive when the server died. They must still own their ephemerals, which must disappear when a session closes.
    private static async Task CheckEphemeralsAsync(IPEndPoint at, RawSession session, Ledger ledger)
    {
        foreach (var (path, owner) in ledger.Ephemerals)
        {
            var state = await session.GetAsync(path);
            Assert.True(state is not null, $"{path} is gone, but its session 0x{owner.Id:x} was not closed");
            ledger.NoteRead(path, state);
            using var back = await RawSession.ResumeAsync(at, owner);
            Assert.Equal(owner.Id, back.Id);
            await ledger.WriteAsync(back, Ask.Close, [new(OpCode.Delete, path)]);
        }

        ledger.Ephemerals.Clear();
    }

    private static async Task<Dictionary<string, ZnodeState>> SyncAndReadAsync(RawSession session, Ledger ledger)
    {
        Assert.Equal(ErrorCode.Ok, (await session.SyncAsync()).Error);
        List<string> paths = ["/crash"];
        foreach (var parent in Loader.Parents)
            paths.AddRange((await session.ChildrenAsync(parent)).Select(name => $"{parent}/{name}"));

        // Only an ephemeral can disappear between the listing and the read.
        var znodes = await session.GetManyAsync(paths.Union(ledger.Paths));
        Assert.DoesNotContain(
            paths.Zip(znodes), each => each.Second.State is null && !IsBelow(Loader.Ephemerals, each.First));
        return znodes.Where(each => each.State is not null).ToDictionary(each => each.Path, each => each.State!);
    }

    // A sequential create succeeds however often it runs. Its data names the loader and its turn.
    private static void CheckSequence(Dictionary<string, ZnodeState> znodes)
    {
        var sequence = znodes.Where(each => IsBelow(Loader.Sequential, each.Key));
        var (last, turns) = (0L, new Dictionary<string, int>());
        foreach (var (path, state) in sequence.OrderBy(each => each.Key, StringComparer.Ordinal))
        {
            Assert.True(state.CreatedAt > last, $"{path} has the czxid {state.CreatedAt:x}, but the one before it has {last:x}");
            last = state.CreatedAt;
            var words = state.Data.Split(' ');
            var (loader, turn) = (words[0], int.Parse(words[1], CultureInfo.InvariantCulture));
            Assert.True(turn > turns.GetValueOrDefault(loader), $"{path} ({state.Data}) ran twice, or out of order");
            turns[loader] = turn;
        }
    }

    // Both halves of a pair exist and share a zxid, and no other znodes do. This includes unacknowledged writes.
    private static void CheckPairsAndZxids(Dictionary<string, ZnodeState> znodes)
    {
        foreach (var written in znodes.GroupBy(each => each.Value.ModifiedAt, each => each.Key))
        {
            string[] expected = [written.First()];
            if (IsBelow(Loader.Pairs, expected[0]))
            {
                var name = expected[0][$"{Loader.Pairs}/a".Length..];
                expected = [$"{Loader.Pairs}/a{name}", $"{Loader.Pairs}/b{name}"];
            }

            Assert.Equal(expected, written.Order(StringComparer.Ordinal));
        }
    }

    private static bool IsBelow(string parent, string path) => path.StartsWith($"{parent}/", StringComparison.Ordinal);
}
