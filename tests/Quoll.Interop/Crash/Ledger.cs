using Quoll.Protocol;
using Quoll.Simulator.Clients;

namespace Quoll.Interop.Crash;

/// <summary>
/// Records the loaders' writes in a history, and checks their zxids, which linearizability does not cover.
/// </summary>
internal sealed class Ledger
{
    // When this many more writes are acknowledged than a test waits for, the loaders slow down.
    private const int Surplus = 600;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, SortedList<int, long>> _versions = [];
    private int _enough;

    public LoadHistory History { get; } = new();

    /// <summary>
    /// Ephemerals of sessions that were not closed, with their sessions. A test removes them when they have survived a crash.
    /// </summary>
    public Dictionary<string, RawSession> Ephemerals { get; } = [];

    /// <summary>All znodes that are known to have existed, including deleted ones.</summary>
    public IEnumerable<string> Paths => _versions.Keys;

    public int Acknowledged { get; private set; }

    /// <summary>
    /// An error with which servers may refuse writes at present. The client then leaves its connection, because its
    /// later writes depend on the refused one.
    /// </summary>
    public ErrorCode? Refusal { get; set; }

    public long HighestZxid { get; private set; }

    /// <summary>Whether many more writes are acknowledged than a test waits for.</summary>
    public bool IsFarAhead => Acknowledged > _enough + Surplus;

    /// <summary>
    /// Returns the total to wait for if a test needs <paramref name="more"/> writes. Until then the loaders run at full speed.
    /// </summary>
    public int Await(int more) => _enough = Acknowledged + more;

    public Task<Reply> CreateAsync(
        RawSession session, string path, string data, CreateMode mode = default, ErrorCode allowed = ErrorCode.Ok)
    {
        var create = new Operation(OpCode.Create, path)
        {
            Value = data,
            Ephemeral = mode == CreateMode.Ephemeral,
            Sequential = mode == CreateMode.PersistentSequential,
        };
        return WriteAsync(session, Ask.Create(path, data, mode), [create], allowed);
    }

    /// <summary>Increments a counter, whose data is its version.</summary>
    public Task<Reply> CountAsync(RawSession session, string path, int version, ErrorCode allowed = ErrorCode.Ok)
    {
        var set = new Operation(OpCode.SetData, path) { Value = $"{version + 1}", Version = version };
        return WriteAsync(session, Ask.SetData(path, set.Value, version), [set], allowed);
    }

    /// <summary>Sends a request with these effects. It must succeed, or fail with the allowed error.</summary>
    public async Task<Reply> WriteAsync(
        RawSession session, Ask request, Operation[] effects, ErrorCode allowed = ErrorCode.Ok)
    {
        var before = HighestZxid;
        session.BreaksAt = Refusal;
        Array.ForEach(effects, effect => History.Begin(effect));
        var reply = await session.AskAsync(request);
        RawSession.ThrowIfGone(reply);
        Array.ForEach(effects, effect => History.End(effect, reply.Error));
        if (reply.Error != ErrorCode.Ok)
        {
            Assert.True(reply.Error == allowed, $"{effects[0].Path}: error {reply.Error}");
            return reply;
        }

        Assert.True(reply.Zxid > before, $"{effects[0].Path}: zxid {reply.Zxid:x}, after {before:x} was acknowledged");
        lock (_gate)
        {
            foreach (var effect in effects.Where(effect => effect.Op != OpCode.Delete))
            {
                effect.CreatedPath = effect.Sequential ? reply.Read().String() : null;
                NoteVersion(effect.CreatedPath ?? effect.Path, effect.Version + 1, reply.Zxid);
            }

            HighestZxid = Math.Max(HighestZxid, reply.Zxid);
            Acknowledged++;
            return reply;
        }
    }

    /// <summary>A state that any client has read must not be undone either.</summary>
    public void NoteRead(string path, ZnodeState state)
    {
        lock (_gate)
        {
            NoteVersion(path, 0, state.CreatedAt);
            NoteVersion(path, state.Version, state.ModifiedAt);
        }
    }

    // Each version belongs to one write, and later versions to later writes.
    private void NoteVersion(string path, int version, long zxid)
    {
        if (!_versions.TryGetValue(path, out var versions))
            _versions[path] = versions = [];
        var known = versions.TryAdd(version, zxid) ? zxid : versions[version];
        var at = versions.IndexOfKey(version);
        Assert.True(known == zxid, $"version {version} of {path} has the zxid {zxid:x}, but had {known:x} before");
        Assert.True(at == 0 || versions.Values[at - 1] < zxid, $"version {version} of {path} is older than the one before it");
        Assert.True(at == versions.Count - 1 || versions.Values[at + 1] > zxid, $"version {version} of {path} is newer than the next one");
    }
}
