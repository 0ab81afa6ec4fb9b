using Quoll.Core;
using Quoll.Core.Roles;
using Quoll.Hosting.Clients;
using Quoll.Protocol;

namespace Quoll.Tests.Hosting;

/// <summary>A standalone peer behind the real flow control. The test plays its sockets, disk and clock.</summary>
internal sealed class ScheduledServer
{
    private long _now;

    public ScheduledServer(MemoryLimits limits)
    {
        var options = new PeerOptions { Memory = limits, OutstandingBytesLimit = limits.Requests };
        Peer = new QuorumPeer(options, new RecoveredState(options), default, 1);
        Clients = new ClientScheduler(Peer, new SchedulerOptions { MaxReceived = limits.Received });
    }

    public QuorumPeer Peer { get; }

    public ClientScheduler Clients { get; }

    public bool DiskHangs { get; set; }

    /// <summary>Runs after each turn, as another thread could.</summary>
    public Action? BetweenTurns { get; set; }

    public List<DiskEffect> Unsynced { get; } = [];

    public List<CloseReason> Closes { get; } = [];

    public int MostEffects { get; private set; }

    public long MostWork { get; private set; }

    public long MostReceived { get; private set; }

    public Socket Connect()
    {
        var socket = new Socket(this);
        socket.Report(ChannelEvent.Opened);
        socket.Send(Ask.Connect(timeout: 10_000).ToFrame());
        Assert.Single(socket.Read());
        return socket;
    }

    public List<Socket> Connect(int count) => [.. Enumerable.Range(0, count).Select(_ => Connect())];

    public void Pass(int milliseconds)
    {
        for (var end = _now + milliseconds; _now < end; Run())
            Clients.Deadlines.CloseOverdue(new Instant(_now += 100));
    }

    public void Run()
    {
        do
        {
            Clients.Advance(new Instant(_now), _now);
            if (Unsynced.Count > 0 && !DiskHangs)
            {
                Peer.OnSynced(Unsynced[^1].Zxid);
                Unsynced.Clear();
            }

            MostWork = Math.Max(MostWork, Peer.Outbox.Clients.Work.Visits);
            Clients.Feed();
            Unsynced.AddRange(Peer.Outbox.Disk.Effects.Where(effect => effect.Kind == DiskEffectKind.Append));
            MostEffects = Math.Max(MostEffects, Peer.Outbox.Clients.Effects.Count);
            MostReceived = Math.Max(MostReceived, Clients.Received.Bytes);
            Closes.AddRange(Peer.Outbox.Notices.Select(notice => notice.Reason).OfType<CloseReason>());
            var replies = ReplyBatch.Begin();
            Clients.Dispatch(replies);
            replies.Send();
            BetweenTurns?.Invoke();
        }
        while (Clients.HasMore || (Unsynced.Count > 0 && !DiskHangs));
    }

    /// <summary>A connection that takes replies only while its client reads.</summary>
    internal sealed class Socket(ScheduledServer server) : ClientChannel(server.Clients)
    {
        private readonly FrameBuffer _sent = new();
        private readonly FrameBuffer _received = new();
        private int _room;

        public override bool HasUnseenBytes => !_sent.Bytes.IsEmpty;

        public override bool HasUnseenRoom => _room > 0;

        /// <summary>The client has ended its sending half, and the transport has not reported that yet.</summary>
        public bool HasFinishedSending { get; set; }

        protected override bool HasUnseenEnd => HasFinishedSending;

        public static byte[] Frames(params IEnumerable<Ask> asks) =>
            asks.Aggregate(new Bytes(), (frames, ask) => frames.Buffer(ask.WithXid(1).ToArray())).ToArray();

        public void Send(params IEnumerable<Ask> asks) => Send(Frames(asks));

        public void Send(ReadOnlySpan<byte> bytes)
        {
            _sent.Append(bytes);
            ResumeReceiving();
            server.Run();
        }

        /// <summary>Sends bytes and makes room for replies, while the server is too busy to notice.</summary>
        public void MoveUnseen(ReadOnlySpan<byte> bytes)
        {
            _sent.Append(bytes);
            _room = 1;
        }

        /// <summary>Sends a request, which must succeed before any time passes.</summary>
        public void Do(Ask ask)
        {
            _room = int.MaxValue;
            Send(ask);
            Assert.Equal(ErrorCode.Ok, Assert.Single(Read()).Error);
        }

        /// <summary>Takes up to so many bytes, and returns the frames that are complete with them.</summary>
        public List<Reply> Read(int bytes = int.MaxValue)
        {
            _room = bytes;
            Report(ChannelEvent.Flushed);
            server.Run();
            List<Reply> replies = [];
            for (_room = 0; _received.HasFrame; _received.RemoveFrame())
                replies.Add(Reply.Parse(_received.Frame.ToArray()));
            return replies;
        }

        public override WriteResult Write(ReplyQueue replies, int share)
        {
            while (_room > 0 && replies.Length > 0)
            {
                var bytes = replies.Peek(_room);
                _received.Append(bytes);
                _room -= bytes.Length;
                replies.Remove(bytes.Length);
            }

            return replies.Length == 0 ? WriteResult.All : WriteResult.Blocked;
        }

        public override void ResumeReceiving()
        {
            if (!IsReceiving || _sent.Bytes.IsEmpty)
                return;
            Arrived.Append(_sent.Bytes[..Math.Min(_sent.Bytes.Length, Window)]);
            _sent.Remove(Arrived.Bytes.Length);
            Report(ChannelEvent.Received);
        }

        public override Quoll.Core.Clients.Client Connect(QuorumPeer peer) => peer.OnConnected("127.0.0.1", this);

        public override void AwaitRoom() => Assert.Equal(0, _room);

        public override void OnRequest(ReadOnlySpan<byte> frame) => Assert.False(IsClosed);

        protected override void Finish() => _sent.Clear();

        protected override void OnAborted() => Report(ChannelEvent.Closed);
    }
}
