using System.Text;
using Quoll.Core;
using Quoll.Hosting.Clients;
using Quoll.Protocol;
using static Quoll.Tests.Hosting.ScheduledServer;

namespace Quoll.Tests.Hosting;

/// <summary>Traffic makes clients wait, and closes one only if waiting cannot help.</summary>
public sealed class HealthyClientTests
{
    private const int Budget = 16 << 20, Large = 900_000, Recursive = 1, PathInEvent = 12;
    private static readonly string LongPath = "/" + new string('n', 100_000);
    private ScheduledServer _server = new(new MemoryLimits { Replies = Budget });

    [Fact]
    public void A_client_may_pause_while_the_queue_of_reads_moves()
    {
        var (reads, readers) = (Store(100, 30_000), _server.Connect(40));
        readers.ForEach(reader => reader.Send(reads));

        var replies = ReadFor(6, readers[2..], 200_000);
        Assert.True(_server.Peer.AwaitsBudget);
        replies.AddRange(ReadFor(30, readers, 500_000));

        Assert.Empty(_server.Closes);
        Assert.Equal(readers.Count * reads.Length, replies.Count);
    }

    [Theory]
    [InlineData(4, 100_000, false)]
    [InlineData(4, 2_000, true)]
    [InlineData(1, 2_000, false)]
    public void Clients_may_pause_unless_they_block_the_first_read(int paused, int bytesPerSecond, bool isClosed)
    {
        var (reads, readers) = (Store(30, 30_000), _server.Connect(13));
        foreach (var read in reads)
            readers.ForEach(reader => reader.Send(read));
        StartEach([Ask.MultiRead([.. Enumerable.Repeat(reads[0], 500)])]);

        ReadFor(6, readers[paused..], bytesPerSecond);

        Assert.True(_server.Peer.AwaitsBudget);
        Assert.Equal(isClosed, readers[0].IsClosed);
    }

    [Fact]
    public void A_client_that_stalls_near_the_end_of_a_long_reply_does_not_block_reads_for_ever()
    {
        var read = Ask.MultiRead(Store(11, Large));
        var (stalled, healthy) = (StartEach([read])[0], StartEach([read]));
        stalled.Read(10 * Large);

        Assert.Single(ReadFor(4, healthy, Budget));
        Assert.Equal([CloseReason.StalledReader], _server.Closes);
    }

    [Theory]
    [InlineData(0, 18)]
    [InlineData(2_000, 0)]
    public void Stalled_readers_of_values_in_the_tree_stay_because_they_hold_no_memory(int othersRead, int closed)
    {
        var reads = Store(30, Large);
        var (sharing, copy) = (StartEach(reads), Ask.MultiRead(reads[0]));
        var others = StartEach([.. Enumerable.Repeat(copy, Budget / Large)]);
        StartEach([copy]);
        Assert.True(_server.Peer.AwaitsBudget);

        ReadFor(4, othersRead > 0 ? others : [], othersRead);

        Assert.Equal(closed, _server.Closes.Count);
        Assert.All(sharing, reader => Assert.Single(reader.Read()));
    }

    [Fact]
    public void Stalled_readers_that_share_replaced_values_are_closed_together()
    {
        var reads = Store(18, Large);
        var stalled = StartEach([.. Enumerable.Repeat(reads, 10).SelectMany(each => each)]);
        var healthy = _server.Connect();
        for (var i = 0; i < reads.Length; i++)
            healthy.Do(Ask.SetData($"/{i}", new byte[Large]));
        healthy.Send(Ask.MultiRead(reads[0]));

        Assert.Single(ReadFor(4, [healthy], Budget));
        Assert.Equal(stalled.Count, _server.Closes.Count);
    }

    [Fact]
    public void Replies_that_come_and_go_do_not_hide_a_queue_that_stands_still()
    {
        var read = Store(1, 10_000)[0];
        StartEach([Ask.MultiRead([.. Enumerable.Repeat(read, 900)])]);
        var (waiting, busy) = (StartEach([Ask.MultiRead([.. Enumerable.Repeat(read, 900)])]), _server.Connect());

        for (var second = 0; second < 6; second++)
        {
            busy.Send(Enumerable.Repeat(read, 90));
            _server.Pass(500);
            busy.Read();
            _server.Pass(500);
        }

        Assert.Single(waiting[0].Read());
    }

    [Fact]
    public void The_room_for_replaced_values_shrinks_when_the_tree_grows_again()
    {
        _server = new ScheduledServer(MemoryLimits.Of(96 << 20));
        StartEach(Store(36, Large));
        var writer = _server.Connect();
        for (var i = 0; i < 36; i++)
            writer.Do(Ask.Delete($"/{i}"));
        Assert.Empty(_server.Closes);

        Store(36, Large);

        Assert.InRange(_server.Clients.Memory.Bytes, Large, 3 * _server.Peer.Outbox.Clients.Budget.Limit);
    }

    [Fact]
    public void A_client_may_pause_within_a_request_while_the_queue_of_requests_moves()
    {
        var (request, writers) = (Socket.Frames(Ask.SetData("/", new byte[Large])), _server.Connect(9));
        writers.ForEach(writer => writer.Send(request.AsSpan(0, 40_000)));

        foreach (var writer in writers[1..].Append(writers[0]))
        {
            _server.Pass(1_000);
            writer.Send(request.AsSpan(40_000));
        }

        Assert.All(writers, writer => Assert.Equal(ErrorCode.Ok, Assert.Single(writer.Read()).Error));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_busy_server_does_not_take_its_own_delay_for_a_stall_of_its_clients(bool areWriters)
    {
        var (clients, read) = (_server.Connect(30), Socket.Frames(Ask.MultiRead(Store(1, Large))));
        var request = areWriters ? Socket.Frames(Ask.SetData("/", new byte[Large]))[..40_000] : read;
        clients.ForEach(client => client.Send(request));

        clients.ForEach(client => client.MoveUnseen([0]));
        _server.Pass(3_000);

        Assert.Empty(_server.Closes);
    }

    [Fact]
    public void Fast_uploads_do_not_hide_that_the_queue_of_slow_ones_stands_still()
    {
        var (write, slow, fast) = (Ask.SetData("/", new byte[Large]), _server.Connect(3), _server.Connect());
        var request = Socket.Frames(write);
        slow.ForEach(writer => writer.Send(request.AsSpan(0, 9_000)));
        _server.Pass(500);
        slow[..2].ForEach(writer => writer.Send(request.AsSpan(9_000, 40_000)));
        slow[2].Send(request.AsSpan(9_000));
        Assert.Empty(slow[2].Read());

        for (var second = 0; second < 3; second++)
        {
            fast.Do(write);
            _server.Pass(1_000);
        }

        Assert.Single(slow[2].Read());
    }

    [Theory]
    [InlineData(20, 9)]
    [InlineData(60, 1)]
    public void A_fast_clients_large_read_passes_the_queue_of_slow_readers(int count, int parts)
    {
        var (read, slow) = (Store(1, 200_000)[0], _server.Connect(count));
        slow.ForEach(reader => reader.Send(Enumerable.Repeat(Ask.MultiRead(read, read, read, read, read), 9)));
        ReadFor(17, slow, 200_000);
        Assert.True(_server.Peer.AwaitsBudget);
        var fast = _server.Connect();

        fast.Send(Ask.MultiRead([.. Enumerable.Repeat(read, parts)]));

        Assert.Single(fast.Read());
    }

    [Fact]
    public void A_medium_write_passes_a_burst_of_large_ones()
    {
        var (request, healthy) = (Socket.Frames(Ask.SetData("/", new byte[Large])), _server.Connect());
        _server.Connect(200).ForEach(writer => writer.Send(request.AsSpan(0, 40_000)));

        healthy.Do(Ask.SetData("/", new byte[20_000]));

        Assert.Empty(_server.Closes);
    }

    [Fact]
    public void The_beginning_of_a_request_does_not_keep_the_room_of_the_large_one_before_it()
    {
        var (request, writer) = (Socket.Frames(Ask.SetData("/", new byte[Large])), _server.Connect());
        byte[] bytes = [.. request, .. request[..100]];

        writer.Send(bytes);

        Assert.Single(writer.Read());
        Assert.Equal(0, _server.Clients.Received.Bytes);
    }

    [Fact]
    public void Reads_behind_one_that_waits_leave_room_for_the_pipelines_of_other_clients()
    {
        var read = Ask.MultiRead(Store(1, Large));
        StartEach([.. Enumerable.Repeat(read, Budget / Large)]);
        var (waiting, other) = (_server.Connect(), _server.Connect());
        waiting.Send(Enumerable.Repeat(read, 20_000));
        _server.DiskHangs = true;

        other.Send(Ask.Create("/a"), Ask.Exists("/a"), Ask.Create("/b"));

        Assert.Equal(2, _server.Unsynced.Count);
    }

    [Fact]
    public void An_answer_as_large_as_the_budget_passes_a_client_that_is_always_a_little_behind()
    {
        var (reads, behind) = (Store(18, Large), WatcherBehind(events: 10));

        _server.Connect().Do(Ask.MultiRead(reads));

        Assert.Equal(10, behind.Read().Count);
    }

    [Fact]
    public void Stalled_clients_are_closed_once_the_queue_has_stood_still_for_two_seconds()
    {
        var read = Ask.MultiRead(Store(1, Large));
        var (stalled, healthy) = (_server.Connect(Budget / Large), _server.Connect());
        stalled.ForEach(reader => reader.Send(read));
        _server.Pass(3_000);
        healthy.Send(read);

        _server.Pass(1_900);
        Assert.Empty(_server.Closes);
        _server.Pass(300);

        Assert.Equal(Enumerable.Repeat(CloseReason.StalledReader, stalled.Count), _server.Closes);
        Assert.Single(healthy.Read());
    }

    [Theory]
    [InlineData(40, 200, false)]
    [InlineData(200, 40, false)]
    [InlineData(200, 40, true)]
    public void Reads_behind_a_write_wait_for_their_clients(int clients, int znodes, bool writesAgain)
    {
        var (write, readers) = (Ask.SetData("/", ""), _server.Connect(clients));
        Ask[] asks = [write, .. Store(znodes, 5_000), writesAgain ? write : Ask.Exists("/")];
        _server.DiskHangs = true;
        readers.ForEach(reader => reader.Send(asks));
        _server.DiskHangs = false;
        _server.Run();

        var replies = ReadFor(8, readers, 200_000);

        Assert.Empty(_server.Closes);
        Assert.Equal(clients * asks.Length, replies.Count(reply => reply.Error == ErrorCode.Ok));
    }

    [Fact]
    public void A_read_between_two_turns_does_not_overtake_the_last_window_of_replies()
    {
        var (reads, client, shared) = (Store(100, 1_000), _server.Connect(), _server.Peer.AddReads());
        _server.BetweenTurns = () =>
        {
            var replies = ReplyBatch.Begin();
            client.Arrived.Append(Ask.Exists("/").WithXid(2).ToFrame());
            _server.Clients.TryRead(client, shared, replies, default);
            client.Arrived.Clear();
            replies.Send();
        };

        client.Send([Ask.SetData("/", ""), .. reads]);

        var xids = client.Read().ConvertAll(reply => reply.Xid);
        Assert.Equal((1 + reads.Length, reads.Length), (xids.IndexOf(2), xids.LastIndexOf(1)));
    }

    [Fact]
    public void Frozen_readers_keep_the_room_of_their_large_requests_for_only_two_seconds()
    {
        var (read, write) = (Store(1, Large)[0], Ask.SetData("/", new byte[Large]));
        _server.Connect(3).ForEach(frozen => frozen.Send(read, read, write));
        var healthy = _server.Connect();

        healthy.Send(write);
        _server.Pass(2_200);

        Assert.Single(healthy.Read());
        Assert.Contains(CloseReason.StalledReader, _server.Closes);
    }

    [Fact]
    public void Writes_between_pipelined_reads_share_one_fsync()
    {
        var (reads, client) = (Store(200, 1_000), _server.Connect());
        _server.DiskHangs = true;

        client.Send(reads.SelectMany(read => new[] { Ask.SetData("/", ""), read }));

        Assert.Equal(reads.Length, _server.Unsynced.Count);
    }

    [Fact]
    public void Slow_readers_of_values_in_the_tree_do_not_delay_a_large_read()
    {
        var (reads, healthy) = (Store(61, Large), _server.Connect());
        var slow = StartEach(reads[1..]);

        healthy.Do(reads[0]);

        Assert.Equal(slow.Count, ReadFor(31, slow, 30_000).Count);
        Assert.Equal(0, _server.Clients.Memory.Bytes);
    }

    [Fact]
    public void Readers_of_a_value_that_keeps_changing_wait_for_room_for_its_old_versions()
    {
        var (read, writer, slow) = (Store(1, Large), _server.Connect(), _server.Connect(60));
        foreach (var reader in slow)
        {
            reader.Send(read);
            writer.Do(Ask.SetData("/0", new byte[Large]));
        }

        Assert.InRange(_server.Clients.Memory.Bytes, Budget / 2, Budget);
        Assert.Equal(slow.Count, ReadFor(8, slow, 300_000).Count);
        Assert.Equal(0, _server.Clients.Memory.Bytes);
    }

    [Theory]
    [InlineData(50, 0)]
    [InlineData(70, 15)]
    public void Values_that_leave_the_tree_may_take_three_times_the_budget(int count, int closed)
    {
        var slow = StartEach(Store(count, Large));
        _server.Pass(500);
        var watcher = WatcherBehind(events: 1);

        _server.Connect().Do(Ask.Multi([.. Enumerable.Range(0, count).Select(i => Ask.SetData($"/{i}", ""))]));

        Assert.InRange(_server.Clients.Memory.Bytes, Budget, 3 * Budget);
        _server.Pass(1_500);
        Assert.Single(watcher.Read());
        Assert.Equal(count - closed, slow.Sum(reader => reader.Read().Count));
        Assert.False(_server.Clients.Memory.HasTooManyReplaced);
        Assert.Equal(0, _server.Clients.Memory.Bytes);
    }

    [Fact]
    public void A_watcher_may_fall_as_far_behind_as_the_budget_allows()
    {
        _server = new ScheduledServer(new MemoryLimits());
        var watcher = WatcherBehind(events: 400);

        _server.Pass(5_000);

        Assert.Equal(400, watcher.Read().Count);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 1)]
    [InlineData(3, 7)]
    public void Many_watchers_that_fall_behind_share_the_events_of_many_turns(int subtrees, int perMulti)
    {
        _server = new ScheduledServer(new MemoryLimits { Replies = Budget / 4 });
        var (writer, watchers, random) = (_server.Connect(), _server.Connect(60), new Random(subtrees));
        var paths = Enumerable.Range(0, 9_000).Select(i => $"/{random.Next(subtrees)}/{i}").ToList();
        var received = watchers.ConvertAll(_ => new List<Reply>());
        Store(subtrees, 0);
        foreach (var (i, watcher) in watchers.Index())
            watcher.Do(Ask.AddWatch($"/{i % subtrees}", Recursive));

        foreach (var created in paths.Chunk(perMulti))
        {
            writer.Do(Ask.Multi([.. created.Select(path => Ask.Create(path))]));
            var reading = random.Next(watchers.Count);
            received[reading].AddRange(watchers[reading].Read(random.Next(100)));
        }

        Assert.Empty(_server.Closes);
        Assert.InRange(_server.Clients.Memory.Bytes, 100_000, Budget / 8);
        Assert.All(watchers, (watcher, i) => Assert.Equal(
            paths.Where(path => path.StartsWith($"/{i % subtrees}/", StringComparison.Ordinal)),
            received[i].Concat(watcher.Read())
                .Select(reply => Encoding.UTF8.GetString(reply.Body.AsSpan(PathInEvent)))));
        Assert.Equal(0, _server.Clients.Memory.Bytes);
    }

    [Fact]
    public void A_watcher_that_falls_behind_does_not_keep_the_events_of_others_in_memory()
    {
        var (behind, prompt, writer) = (WatcherBehind(events: 2), _server.Connect(9), _server.Connect());
        var busy = LongPath[..5_000];
        writer.Do(Ask.Multi(Ask.Create(busy), Ask.Create("/quiet")));
        prompt.ForEach(watcher => watcher.Do(Ask.AddWatch(busy, Recursive)));
        behind.Send(Ask.AddWatch("/quiet", Recursive));

        for (var i = 0; i < 500; i++)
        {
            writer.Do(Ask.Multi(Ask.SetData(busy, ""), Ask.SetData("/quiet", "")));
            Assert.All(prompt, watcher => Assert.Single(watcher.Read()));
        }

        Assert.InRange(_server.Clients.Memory.Bytes, 100_000, 400_000);
        Assert.Equal(2 + 1 + 500, behind.Read().Count);
    }

    [Fact]
    public void Events_above_the_hard_limit_close_the_watcher_and_not_a_reader_that_has_paused_for_longer()
    {
        var paused = StartEach([Ask.MultiRead(Store(16, Large))]);
        _server.Pass(1_000);

        var watcher = WatcherBehind(events: 130);

        Assert.True(watcher.IsClosed);
        Assert.Single(paused[0].Read());
    }

    [Fact]
    public void A_watcher_whose_events_fill_the_budget_cannot_block_large_reads_by_reading_slowly()
    {
        var (read, healthy, watcher) = (Store(1, Large), _server.Connect(), WatcherBehind(events: 200));
        ReadFor(3, [watcher], 10_000);
        Assert.False(watcher.IsClosed);

        healthy.Send(read);
        ReadFor(3, [watcher], 10_000);

        Assert.Single(healthy.Read());
    }

    // Returns a read for each new znode.
    private Ask[] Store(int count, int size)
    {
        var (writer, paths) = (_server.Connect(), Enumerable.Range(0, count).Select(i => $"/{i}").ToList());
        paths.ForEach(path => writer.Do(Ask.Create(path, new byte[size])));
        writer.Do(Ask.Close);
        _server.Closes.Clear();
        return [.. paths.Select(path => Ask.GetData(path))];
    }

    private List<Socket> StartEach(Ask[] reads)
    {
        var readers = _server.Connect(reads.Length);
        foreach (var (reader, read) in readers.Zip(reads))
            reader.Send(read);
        return readers;
    }

    private Socket WatcherBehind(int events)
    {
        var (writer, watcher) = (_server.Connect(), _server.Connect());
        writer.Do(Ask.Create(LongPath));
        watcher.Do(Ask.AddWatch(LongPath, Recursive));
        for (var i = 0; i < events; i++)
            writer.Do(Ask.SetData(LongPath, ""));
        return watcher;
    }

    // The clients also send pings, whose replies are left out.
    private List<Reply> ReadFor(int seconds, List<Socket> readers, int bytesPerSecond)
    {
        List<Reply> replies = [];
        for (var second = 0; second < seconds; second++)
        {
            readers.ForEach(reader => reader.Send(Ask.Ping.WithXid(Reply.PingXid).ToFrame()));
            replies.AddRange(readers.SelectMany(reader => reader.Read(bytesPerSecond)));
            _server.Pass(1_000);
        }

        return replies.FindAll(reply => reply.Xid != Reply.PingXid);
    }
}
