using System.Globalization;
using System.Net;
using Quoll.Protocol;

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
        await CheckZxidsGoOnAsync(session, ledger);
        await CheckCreatedAsync(session, ledger);
        await CheckDeletedAsync(session, ledger);
        await CheckCountersAsync(session, ledger);
        await CheckPairsAsync(session);
        await CheckSequenceAsync(session);
        await CheckZxidsAreDistinctAsync(session);
    }

    // These sessions were alive when the server died. They must still own their ephemerals, which must disappear when a session closes.
    private static async Task CheckEphemeralsAsync(IPEndPoint at, RawSession session, Ledger ledger)
    {
        foreach (var (path, owner) in ledger.Ephemerals)
        {
            var state = await session.GetAsync(path);
            Assert.True(state is not null, $"{path} is gone, but its session 0x{owner.Id:x} was not closed");
            Assert.Equal(ledger.Created[path], state.CreatedAt);
            using var back = await RawSession.ResumeAsync(at, owner);
            Assert.Equal(owner.Id, back.Id);
            ledger.ExpectDeletion(path);
            var closed = await back.CloseAsync();
            Assert.Equal(ErrorCode.Ok, closed.Error);
            ledger.NoteDeleted(path, closed.Zxid);
        }

        ledger.Ephemerals.Clear();
    }

    private static async Task CheckZxidsGoOnAsync(RawSession session, Ledger ledger)
    {
        var reply = await session.SetAsync("/crash", "back", -1);
        Assert.Equal(ErrorCode.Ok, reply.Error);
        Assert.True(reply.Zxid > ledger.HighestZxid, $"zxid {reply.Zxid:x} after {ledger.HighestZxid:x} was acknowledged");
        var crash = await session.GetAsync("/crash");
        Assert.Equal(reply.Zxid, crash!.ModifiedAt);
    }

    private static async Task CheckCreatedAsync(RawSession session, Ledger ledger)
    {
        foreach (var (path, state) in await session.GetManyAsync(ledger.Created.Keys))
        {
            Assert.True(state is not null, $"{path} was acknowledged and is gone");
            Assert.True(
                state.CreatedAt == ledger.Created[path], $"{path} was created at {ledger.Created[path]:x}, now {state.CreatedAt:x}");
        }
    }

    private static async Task CheckDeletedAsync(RawSession session, Ledger ledger)
    {
        foreach (var (path, state) in await session.GetManyAsync(ledger.Deleted))
            Assert.True(state is null, $"{path} was deleted, acknowledged, and is back");
    }

    private static async Task CheckCountersAsync(RawSession session, Ledger ledger)
    {
        foreach (var (path, state) in await session.GetManyAsync(ledger.Counters.Keys))
        {
            var (value, zxid) = ledger.Counters[path];
            Assert.Equal(state!.Version.ToString(CultureInfo.InvariantCulture), state.Data);
            Assert.True(state.Version >= value, $"{path} was {value}, acknowledged, and is {state.Version}");
            Assert.True(state.ModifiedAt >= zxid, $"{path} has the mzxid {state.ModifiedAt:x}, older than the acknowledged {zxid:x}");
            Assert.Equal(state.Version == value, state.ModifiedAt == zxid);
        }
    }

    private static async Task CheckPairsAsync(RawSession session)
    {
        var names = await session.ChildrenAsync(Loader.Pairs);
        var states = await session.GetManyAsync(names.Select(name => $"{Loader.Pairs}/{name}"));
        var halves = states.GroupBy(node => node.Path[$"{Loader.Pairs}/a".Length..]);
        foreach (var pair in halves)
        {
            Assert.True(pair.Count() == 2, $"only one half of the pair {pair.Key} exists");
            Assert.Single(pair.Select(node => node.State!.CreatedAt).Distinct());
        }
    }

    // A sequential create succeeds however often it runs. Its data names the loader and its turn.
    private static async Task CheckSequenceAsync(RawSession session)
    {
        var names = await session.ChildrenAsync(Loader.Sequential);
        Array.Sort(names, StringComparer.Ordinal);
        var (last, turns) = (0L, new Dictionary<string, int>());
        foreach (var (path, state) in await session.GetManyAsync(names.Select(name => $"{Loader.Sequential}/{name}")))
        {
            Assert.True(state!.CreatedAt > last, $"{path} has the czxid {state.CreatedAt:x}, but the one before it has {last:x}");
            last = state.CreatedAt;
            var words = state.Data.Split(' ');
            var (loader, turn) = (words[0], int.Parse(words[1], CultureInfo.InvariantCulture));
            Assert.True(turn > turns.GetValueOrDefault(loader), $"{path} ({state.Data}) ran twice, or out of order");
            turns[loader] = turn;
        }
    }

    // Only the two halves of a pair share a zxid. This includes writes that were never acknowledged.
    private static async Task CheckZxidsAreDistinctAsync(RawSession session)
    {
        var owners = new Dictionary<long, string>();
        foreach (var parent in (string[])[Loader.Singles, Loader.Sequential, Loader.Pairs])
        {
            var names = await session.ChildrenAsync(parent);
            foreach (var (path, state) in await session.GetManyAsync(names.Select(name => $"{parent}/{name}")))
            {
                var owner = parent == Loader.Pairs ? path[$"{parent}/a".Length..] : path;
                Assert.True(
                    owners.TryAdd(state!.CreatedAt, owner) || owners[state.CreatedAt] == owner,
                    $"{path} and {owners[state.CreatedAt]} are both of {state.CreatedAt:x}");
            }
        }

        var counters = (await session.ChildrenAsync("/crash")).Where(name => name.StartsWith("counter-", StringComparison.Ordinal));
        foreach (var (path, state) in await session.GetManyAsync(counters.Select(name => $"/crash/{name}")))
            Assert.True(owners.TryAdd(state!.ModifiedAt, path), $"{path} and {owners[state.ModifiedAt]} are both of {state.ModifiedAt:x}");
    }
}
