using Quoll.Core;
using Quoll.Core.Tree;
using Quoll.Core.Watches;
using Quoll.Protocol;
using Quoll.Tests.Core.Zab;

namespace Quoll.Tests.Core.Watches;

/// <summary>Connections with very many watches close, and the server goes on serving the others.</summary>
public sealed class DepartureTests
{
    private const int Leaked = 5 * WatchRemoval.RowsInStep;
    private const int Persistent = 0, Recursive = 1;

    /// <summary>A watch of <see cref="Leak"/>, with its path of ten bytes.</summary>
    private const int WatchBytes = 90;

    private PeerDriver _server = new();

    private Introspection About => _server.Peer.Introspection;

    [Theory]
    [InlineData(1)]
    [InlineData(160)]
    public void All_closed_connections_share_one_budget_and_each_step_serves_requests(int count)
    {
        var other = _server.Connect();
        var leakers = Enumerable.Range(0, count).Select(number => Leaker(Leaked / count, number)).ToList();

        leakers.ForEach(leaker => leaker.Drop());

        for (var left = Leaked - WatchRemoval.RowsInStep; left > 0; left -= WatchRemoval.RowsInStep)
        {
            Assert.Equal((left * WatchBytes, true), (About.WatchBytes, _server.Peer.HasMore));
            _server.Peer.Advance(new Instant(_server.Now), _server.WallClock);
            Assert.True(_server.Peer.Accepts(other.Connection));
            Assert.True(other.Sees("/"));
        }

        Assert.Equal((0, false), (About.WatchBytes, _server.Peer.HasMore));
    }

    [Fact]
    public void A_few_watches_are_removed_at_once()
    {
        var client = Leaker(10);
        client.Do(Ask.AddWatch("/", Persistent));

        client.Drop();

        Assert.Equal((0, false), (About.WatchBytes, _server.Peer.HasMore));
    }

    [Fact]
    public void A_closed_connection_gets_no_event_and_appears_in_no_report()
    {
        var (other, leaker) = (_server.Connect(), Leaker(Leaked));
        other.Call(Ask.Exists(PathOf(0), watch: true));
        leaker.Do(Ask.AddWatch("/", Persistent));

        // The host has not yet reported the end of this connection.
        Commit(leaker, Ask.Close);

        Assert.True(_server.Peer.HasMore);
        Assert.Equal((1, (1, 1, 1), 0), (About.WatchCount, About.DataWatches, leaker.Connection.WatchCount));
        Assert.Same(other.Connection, Assert.Single(About.WatchesByClient()).Client);
        Assert.Equal([other.SessionId], SessionsOf(About.WatchedPaths));
        Commit(other, Ask.Create(PathOf(0)));
        Assert.Equal([new Seen(EventType.NodeCreated, PathOf(0))], other.Events);
        Assert.Empty(leaker.Events);
        Assert.Equal(0, About.WatchCount);
    }

    [Fact]
    public void The_next_connection_inherits_no_watch_and_loses_none()
    {
        var (writer, leaker) = (_server.Connect(), Leaker(Leaked));
        leaker.Drop();
        var next = _server.Open();
        next.SendConnect();
        _server.SyncOne();
        Assert.Equal(leaker.Connection.Index, next.Connection.Index);

        next.Call(Ask.Exists(PathOf(1), watch: true));
        Assert.Equal(ErrorCode.NoWatcher, next.ErrorOf(Ask.CheckWatches(PathOf(0), WatcherType.Any)));
        Commit(writer, Ask.Create(PathOf(0)));
        Assert.True(_server.Peer.HasMore);
        Drain();
        writer.Do(Ask.Create(PathOf(1)));

        Assert.Equal([new Seen(EventType.NodeCreated, PathOf(1))], next.Events);
    }

    [Fact]
    public void The_limit_closes_only_the_leaker_although_its_memory_is_freed_later()
    {
        _server = Limited(Leaked * WatchBytes);
        var (modest, leaker) = (Leaker(2_000, number: 1), Leaker(Leaked - 3_000));

        // This request exceeds the limit by more than one step frees.
        leaker.Send(Ask.SetWatches(0, [], [.. Enumerable.Range(0, 10_000).Select(each => PathOf(each, 2))], []));

        Assert.Equal((false, true, true), (modest.IsClosed, leaker.IsClosed, _server.Peer.HasMore));
        Drain();
        Assert.Equal((false, 2_000 * WatchBytes), (modest.IsClosed, About.WatchBytes));
    }

    [Fact]
    public void The_limit_closes_a_second_leaker_if_the_first_has_not_freed_enough()
    {
        _server = Limited(3 * Leaked * WatchBytes);
        var (writer, first, second) = (_server.Connect(), Leaker(Leaked + 1), Leaker(Leaked, number: 1));

        // The tree leaves the watches only a quarter of their present size.
        for (var each = 0; each < 5; each++)
            writer.Do(Ask.Create($"/large-{each}", new byte[Leaked * WatchBytes / 2]));
        _server.Jump(0);
        Drain();

        Assert.Equal((true, true, 0), (first.IsClosed, second.IsClosed, About.WatchBytes));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_leaker_that_reconnects_with_all_its_watches_needs_no_second_room(int numberOfPaths)
    {
        _server = Limited((Leaked + 1_000) * WatchBytes);
        var (modest, leaker) = (Leaker(100, number: 2), Leaker(Leaked));
        var before = About.WatchBytes;
        leaker.Drop();
        var again = _server.Open();
        again.SendConnect(sessionId: leaker.SessionId, password: leaker.Password);

        foreach (var request in Leak(Leaked, numberOfPaths))
        {
            again.Send(request);
            Assert.InRange(About.WatchBytes, 0, before);
        }

        Drain();
        Assert.Equal((false, false), (modest.IsClosed, again.IsClosed));
        Assert.Equal((Leaked + 100, before), (About.WatchCount, About.WatchBytes));
    }

    [Fact]
    public void The_watch_of_a_parallel_read_also_frees_its_size()
    {
        var (reads, reader) = (_server.Peer.AddReads(), _server.Connect());
        Leaker(Leaked).Drop();
        var before = About.WatchBytes;
        var watch = Ask.Exists("/".PadRight(2 * WatchRemoval.RowsInStep * WatchBytes, 'x'), watch: true);

        Assert.True(_server.Peer.TryRead(reads, reader.Connection, watch.WithXid(1).ToArray(), default));
        _server.Jump(0);

        Assert.InRange(About.WatchBytes, before - WatchBytes, before);
        Assert.Equal(1, About.WatchCount);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_server_without_a_role_frees_the_watches_and_then_serves_new_ones(bool servesReads)
    {
        using var ensemble = new SteppedEnsemble(
            SteppedServer.Config(3), options => options with { ServesReadOnly = servesReads });
        ensemble.Run(2_000);
        var (leaker, about) = (ensemble.Client(1), ensemble[1].Peer.Introspection);
        Assert.All(Leak(Leaked), request => Assert.Equal(ErrorCode.Ok, ensemble.Ask(leaker, request)));

        ensemble.Crash(2, 3);
        ensemble.Run(15_000);

        Assert.Equal((true, servesReads, 0), (leaker.IsClosed, about.Serves, about.WatchBytes));
        Assert.Empty(about.WatchesByClient());
        ensemble.Start(2, 3);
        ensemble.Run();
        var next = ensemble.Client(1);
        ensemble.Ask(next, Ask.Exists(PathOf(1), watch: true));
        ensemble.Ask(next, Ask.Multi(Ask.Create(PathOf(0)), Ask.Create(PathOf(1))));
        Assert.Equal([new Seen(EventType.NodeCreated, PathOf(1))], next.Events);
    }

    [Fact]
    public void Changes_of_a_path_with_many_closed_watchers_take_several_steps()
    {
        const int Changes = 4_000;
        var watchers = Enumerable.Range(0, 300).Select(_ => _server.Connect()).ToList();
        watchers.ForEach(watcher => watcher.Do(Ask.AddWatch("/", Persistent)));
        var (writer, other) = (watchers[0], watchers[1]);
        Leaker(Leaked).Drop();
        watchers[2..].ForEach(watcher => watcher.Drop());

        writer.Send(Ask.Multi([.. Enumerable.Repeat(Ask.SetData("/", "x"), Changes)]));
        _server.SyncOne();

        Assert.InRange(other.Events.Count, 1, Changes / 4);
        Drain();
        Assert.Equal((Changes, Changes), (writer.Events.Count, other.Events.Count));
        Assert.All(watchers[2..], watcher => Assert.Empty(watcher.Events));
    }

    [Fact]
    public void The_client_of_a_divided_multi_gets_each_of_its_events_once_and_before_the_reply()
    {
        _server = new PeerDriver(new PeerOptions { Memory = new MemoryLimits { Replies = 1 << 20 } });
        var (writer, other) = (_server.Connect(), _server.Connect());
        foreach (var client in new[] { writer, other })
        {
            client.Do(Ask.AddWatch("/a", Recursive));
            client.Do(Ask.AddWatch("/b", Persistent));
            client.Do(Ask.SetWatches(0, [], ["/a/once", "/once"], []));
        }

        Ask[] filler = [.. Enumerable.Range(0, 2_000).Select(each => Ask.Create($"/a/{each}"))];
        Commit(writer, Ask.Multi([
            Ask.Create("/a"), .. filler, Ask.Create("/a/once"), Ask.Create("/once"), Ask.Delete("/once"),
            Ask.Create("/b"), Ask.Create("/b/child"), Ask.Delete("/b/child"), Ask.Delete("/b"),
        ]));

        Assert.InRange(other.Events.Count, 1, filler.Length);
        Drain();
        Assert.Equal(filler.Length + 7, other.Events.Count);
        Assert.Equal(other.Events, writer.Events);
        Assert.IsType<Reply>(writer.Heard[^1]);
        writer.Do(Ask.SetData("/a", "later"));
        Assert.Equal(new Seen(EventType.NodeDataChanged, "/a"), writer.Events[^1]);
    }

    private static string PathOf(int watch, int number = 0) => $"/{number:000}-{watch:00000}";

    private static IEnumerable<Ask> Leak(int watches, int number = 0) => Enumerable.Range(0, watches)
        .Select(watch => PathOf(watch, number)).Chunk(1_000).Select(paths => Ask.SetWatches(0, [], paths, []));

    private static PeerDriver Limited(long bytes) =>
        new(new PeerOptions { Memory = new MemoryLimits { Tables = bytes } });

    private static IEnumerable<long> SessionsOf(ISessionPaths table) =>
        Enumerable.Range(1, table.End - 1).Select(row => table.At(row)?.Session).OfType<long>();

    private TestClient Leaker(int watches, int number = 0)
    {
        var client = _server.Connect();
        foreach (var request in Leak(watches, number))
            client.Do(request);
        return client;
    }

    // Unlike TestClient.Do, this makes no further steps.
    private void Commit(TestClient client, Ask change)
    {
        client.Send(change);
        _server.SyncOne();
    }

    private void Drain()
    {
        while (_server.Peer.HasMore)
            _server.Jump(0);
    }
}
