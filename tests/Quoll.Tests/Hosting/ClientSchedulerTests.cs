using Quoll.Core;
using Quoll.Core.Watches;
using Quoll.Hosting.Clients;
using Quoll.Protocol;
using static Quoll.Tests.Hosting.ScheduledServer;

namespace Quoll.Tests.Hosting;

/// <summary>Events and requests take bounded memory, and back pressure affects only the clients causing it.</summary>
public sealed class ClientSchedulerTests
{
    private const int Persistent = 0, Recursive = 1;
    private static readonly MemoryLimits Limits = new() { Replies = 16 << 20 };
    private readonly ScheduledServer _server = new(Limits);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Watchers_of_interleaved_subtrees_share_the_events_and_each_gets_exactly_its_own(int seed)
    {
        var (random, writer, watchers) = (new Random(seed), _server.Connect(), _server.Connect(120));
        string[] parents = ["/a", "/b", "/c"];
        Array.ForEach(parents, parent => writer.Do(Ask.Create(parent)));
        for (var i = 0; i < watchers.Count; i++)
            watchers[i].Do(Ask.AddWatch(parents[i % 3], i % 2 == 0 ? Recursive : Persistent));
        var paths = Enumerable.Range(0, 3000)
            .Select(number => $"{parents[random.Next(3)]}/{number}{new string('n', random.Next(40))}").ToList();

        writer.Do(Ask.Multi([.. paths.Select(path => Ask.Create(path))]));

        // Copies would take 5 MB. The events fill five blocks.
        Assert.InRange(_server.Clients.Memory.Bytes, 200_000, 700_000);
        Assert.InRange(_server.MostEffects, 120, (5 * 120) + 2);
        foreach (var (i, watcher) in watchers.Index())
        {
            var own = paths.Where(path => path.StartsWith(parents[i % 3], StringComparison.Ordinal));
            Reply[] events = [.. watcher.Read(random.Next(99)), .. watcher.Read(random.Next(9999)), .. watcher.Read()];
            Assert.Equal(own.Select(path => i % 2 == 0 ? path : parents[i % 3]), events.Select(PathOf));
        }

        Assert.Equal(0, _server.Clients.Memory.Bytes);
    }

    [Fact]
    public void The_watches_of_closed_connections_are_removed_in_further_turns_without_any_input()
    {
        const int Watches = 10_000;
        var server = new ScheduledServer(new MemoryLimits());
        var clients = server.Connect(3);
        foreach (var client in clients)
            client.Send(Enumerable.Range(0, Watches).Select(each => Ask.Exists($"/{each}", watch: true)));
        var turns = 0;
        server.BetweenTurns = () => turns++;

        clients.ForEach(client => client.Report(ChannelEvent.Closed));

        server.Run();
        Assert.InRange(turns, (3 * Watches / WatchRemoval.RowsInStep) - 1, 20);
        Assert.All(clients, client => Assert.Equal(ChannelState.Released, client.State));
        Assert.Equal(0, server.Peer.Introspection.WatchBytes);
    }

    [Fact]
    public void The_events_of_many_transactions_are_spread_over_steps_between_which_reads_are_answered()
    {
        var (writer, reader, watchers) = (_server.Connect(), _server.Connect(), _server.Connect(3000));
        watchers.ForEach(watcher => watcher.Do(Ask.AddWatch("/", Recursive)));
        _server.DiskHangs = true;
        writer.Send(Enumerable.Repeat(Ask.SetData("/", "x"), 400));

        _server.DiskHangs = false;
        reader.Send(Ask.Exists("/"));

        Assert.InRange(Assert.Single(reader.Read()).Read().Stat().Version, 1, 100);
        Assert.InRange(_server.MostEffects, 3000, 6000);
        Assert.All(watchers, watcher => Assert.Equal(400, watcher.Read().Count));
    }

    [Theory]
    [InlineData(600_000, 60)]
    [InlineData(20_000, 600)]
    public void Large_requests_wait_in_their_sockets_and_keep_their_sessions(int size, int count)
    {
        var (healthy, writers) = (_server.Connect(), _server.Connect(count));
        var request = Socket.Frames(Ask.SetData("/", new byte[size]));
        _server.DiskHangs = true;
        writers.ForEach(writer => writer.Send(request.AsSpan(0, size / 2)));
        writers.ForEach(writer => writer.Send(request.AsSpan(size / 2)));
        healthy.Do(Ask.Exists("/"));
        Assert.InRange(_server.Unsynced.Count * size, size, Limits.Requests + size);

        _server.Pass(15_000);
        _server.DiskHangs = false;
        _server.Run();

        Assert.All(writers, writer => Assert.True(_server.Peer.HasSession(writer.Client!.SessionId)));
        Assert.All(writers, writer => Assert.Equal(ErrorCode.Ok, Assert.Single(writer.Read()).Error));
        Assert.InRange(_server.MostReceived, size, Limits.Received);
        Assert.Equal(0, _server.Clients.Received.Bytes);
    }

    [Fact]
    public void A_client_that_stops_within_a_request_is_closed_only_when_others_need_its_room()
    {
        var (stopped, next) = (_server.Connect((int)(Limits.Received >> 20) - 1), _server.Connect());
        var request = Socket.Frames(Ask.SetData("/", new byte[900_000]));
        stopped.ForEach(writer => writer.Send(request.AsSpan(0, 40_000)));
        _server.Pass(3_000);
        next.Do(Ask.SetData("/", new byte[20_000]));
        Assert.DoesNotContain(stopped, writer => writer.IsClosed);

        next.Send(request);
        _server.Pass(1_900);
        Assert.Empty(_server.Closes);
        stopped[0].Send(request.AsSpan(40_000, 100));
        _server.Pass(300);

        Assert.Single(next.Read());
        Assert.Equal([stopped[0]], stopped.Where(writer => !writer.IsClosed));
        Assert.Equal(Enumerable.Repeat(CloseReason.UnfinishedRequest, stopped.Count - 1), _server.Closes);
    }

    [Fact]
    public void Clients_that_send_byte_by_byte_keep_another_waiting_for_at_most_two_minutes()
    {
        var (trickling, next) = (_server.Connect((int)(Limits.Received >> 20) - 1), _server.Connect());
        var request = Socket.Frames(Ask.SetData("/", new byte[900_000]));
        trickling.ForEach(writer => writer.Send(request.AsSpan(0, 40_000)));
        next.Send(request);

        for (var second = 0; second < 120; second++)
        {
            trickling.ForEach(writer => writer.Send([(byte)0]));
            _server.Pass(1_000);
        }

        Assert.Empty(next.Read());
        _server.Pass(500);
        Assert.Single(next.Read());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_client_that_is_far_behind_with_its_replies_keeps_its_session_by_pings(bool pings)
    {
        var client = _server.Connect();
        client.Do(Ask.Create("/item", new byte[1000]));
        client.Send(Enumerable.Repeat(Ask.GetData("/item"), 12_000));

        for (var seconds = 0; seconds < 30; seconds += 3)
        {
            _server.Pass(3_000);
            client.Send(Enumerable.Repeat(Ask.Ping, pings ? 1 : 0));
        }

        Assert.Equal(pings, _server.Peer.HasSession(client.Client!.SessionId));
        Assert.Equal(pings ? 12_010 : 0, client.Read().Count);
    }

    [Theory]
    [InlineData(900_000, 3)]
    [InlineData(100_000, 20)]
    [InlineData(10_000, 200)]
    public void A_healthy_client_never_waits_for_slow_readers_and_those_all_finish(int size, int reads)
    {
        var (healthy, slow) = (_server.Connect(), _server.Connect(40));
        healthy.Do(Ask.Create("/large", new byte[size]));
        healthy.Do(Ask.Create("/config", new byte[20_000]));

        // Unlike those of getData, these answers are never shared.
        slow.ForEach(reader => reader.Send(Enumerable.Repeat(Ask.MultiRead(Ask.GetData("/large")), reads)));

        var answers = 0;
        for (var second = 0; second < 120; second++)
        {
            healthy.Do(Ask.GetData("/config"));
            _server.Pass(1_000);
            answers += slow.Sum(reader => reader.Read(200_000).Count);
            Assert.InRange(_server.Clients.Memory.Bytes, 0, Limits.Replies / 4 * 5);
        }

        Assert.Equal(slow.Count * reads, answers);
    }

    [Fact]
    public void The_queued_requests_of_a_slow_reader_do_not_stop_large_writes_of_others()
    {
        var (healthy, slow) = (_server.Connect(), _server.Connect());
        var write = Ask.SetData("/", new byte[500_000]);
        healthy.Do(write);
        _server.DiskHangs = true;
        slow.Send([Ask.Create("/a"), .. Enumerable.Repeat(Ask.GetData("/"), 20), .. Enumerable.Repeat(write, 20)]);
        _server.DiskHangs = false;

        healthy.Do(write);

        Assert.Equal(41, slow.Read().Count);
    }

    [Theory]
    [InlineData(900_000)]
    [InlineData((256 * 1024) - 5)]   // with the name, as long as a page that the tree would reuse
    public void Slow_readers_share_a_large_value_and_get_it_as_it_was(int size)
    {
        var (writer, slow, before) = (_server.Connect(), _server.Connect(50), new string('a', size));
        writer.Do(Ask.Create("/large", before));
        slow.ForEach(reader => reader.Send(Ask.GetData("/large")));

        writer.Do(Ask.SetData("/large", new string('b', size)));
        for (var i = 0; i < 3000; i++)
            writer.Do(Ask.Create($"/n{i}", new byte[1000]));

        Assert.InRange(_server.Clients.Memory.Bytes, size, size + 50_000);
        Assert.All(slow, reader => Assert.Equal(before, Assert.Single(reader.Read()).Read().String()));
    }

    [Fact]
    public void A_large_write_passes_slow_uploads_and_those_all_finish()
    {
        var (healthy, slow) = (_server.Connect(), _server.Connect(8));
        foreach (var piece in Socket.Frames(Ask.SetData("/", new byte[600_000])).Chunk(20_000))
        {
            slow.ForEach(writer => writer.Send(piece.AsSpan()));
            _server.Pass(1_000);
            healthy.Do(Ask.SetData("/", new byte[600_000]));
        }

        Assert.All(slow, writer => Assert.Single(writer.Read()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_reply_passes_the_events_of_a_transaction_that_takes_several_steps(bool writerWatches)
    {
        var (writer, watchers) = (_server.Connect(), _server.Connect(400));
        watchers.AddRange(writerWatches ? [writer] : []);
        watchers.ForEach(watcher => watcher.Do(Ask.AddWatch("/", Recursive)));
        var paths = Enumerable.Range(0, 3000).Select(number => $"/{number}").ToList();
        _server.DiskHangs = true;
        writer.Send(Ask.Multi([.. paths.Select(path => Ask.Create(path))]));
        _server.DiskHangs = false;

        watchers[0].Send(Ask.Exists(paths[^1]));

        var heard = (writerWatches ? writer : watchers[0]).Read();
        Assert.Equal(paths, heard[..^1].Select(PathOf));
        Assert.Equal((1, ErrorCode.Ok), (heard[^1].Xid, heard[^1].Error));
        Assert.InRange(_server.MostWork, 1, 2 * StepWork.Limit);
    }

    private static string PathOf(Reply watched) => new BytesReader(watched.Body[(2 * sizeof(int))..]).String();
}
