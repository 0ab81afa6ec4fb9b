using Xunit;

namespace Quoll.TestKit;

/// <summary>
/// Checks what a session receives, over all its connections: it never goes back in time, and the event of a watched change comes before
/// newer data of that znode.
/// </summary>
internal sealed class SessionOrder
{
    private const int DataChanged = 3;
    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _read = [];
    private readonly Dictionary<string, long> _watched = [];

    public long LastZxid { get; private set; }

    public int Events { get; private set; }

    public List<string> Watched
    {
        get
        {
            lock (_gate)
                return [.. _watched.Keys];
        }
    }

    public void ForgetWatches()
    {
        lock (_gate)
            _watched.Clear();
    }

    public void OnReply(Reply reply)
    {
        Assert.True(reply.Zxid >= LastZxid, $"a reply with the zxid {reply.Zxid:x} (error {reply.Error}) follows one with {LastZxid:x}");
        LastZxid = reply.Zxid;
    }

    public void OnRead(string path, long modifiedAt, bool watches)
    {
        lock (_gate)
        {
            var before = _read.GetValueOrDefault(path);
            Assert.True(modifiedAt >= before, $"{path} has the mzxid {modifiedAt:x}, but had {before:x} before");
            _read[path] = modifiedAt;
            var isWatched = _watched.TryGetValue(path, out var at);
            Assert.True(!isWatched || modifiedAt == at, $"{path} has the mzxid {modifiedAt:x}, but the watch set at {at:x} has not fired");
            if (watches)
                _watched[path] = modifiedAt;
        }
    }

    public void OnEvent(Reply notification)
    {
        var parser = notification.Read();
        var (type, _, path) = (parser.Int(), parser.Int(), parser.String());
        lock (_gate)
        {
            Assert.Equal(DataChanged, type);
            Assert.True(_watched.Remove(path), $"an event for {path}, which is not watched");
            Events++;
        }
    }
}
