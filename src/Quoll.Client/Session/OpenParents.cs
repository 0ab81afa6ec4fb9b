using Quoll.Client.Requests;
using Quoll.Protocol;

namespace Quoll.Client.Session;

/// <summary>
/// The znodes that a client without a login has read or created as open. No event reports a changed ACL, so an entry
/// lasts a minute. An entry that is in use is read again earlier, and no request waits for that.
/// </summary>
internal sealed class OpenParents
{
    private const int Max = 4096;
    private const int Confirmed = 0;
    private static readonly TimeSpan TrustedFor = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RenewedAfter = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, TimeSpan> _parents = [];

    /// <summary>
    /// Most new znodes never get a child, and must not displace the parents. An entry has its create's xid until the
    /// server confirms that create: the znode may exist already, and be closed.
    /// </summary>
    private readonly Dictionary<string, (TimeSpan At, int Xid)> _created = [];

    /// <summary>
    /// True if the znode is known to be open. An old entry adds its reads to <paramref name="unsent"/>.
    /// </summary>
    public bool Use(string path, TimeSpan now, Queue<Request> unsent)
    {
        if (AgeOf(path, now) >= TrustedFor)
            return false;

        // The ancestors are renewed too, because the client creates a container again after its deletion.
        while (AgeOf(path, now) is var age && age >= RenewedAfter && age < TrustedFor)
        {
            Add(path, now);
            unsent.Enqueue(new AclRead(OpCode.GetAcl, path));
            path = path == "/" ? path : ZnodePath.ParentOf(path);
        }

        return true;
    }

    public void Add(string path, TimeSpan readAt) => Store(_parents, path, readAt);

    public void Remove(string path)
    {
        _parents.Remove(path);
        _created.Remove(path);
    }

    public void Clear()
    {
        _parents.Clear();
        _created.Clear();
    }

    /// <summary>The client's own changes count at once.</summary>
    public void OnSent(Request request)
    {
        foreach (var step in request.Steps)
        {
            if (MakesOpenParent(step))
                Store(_created, Paths.Join(request.Root, step.Path), (request.SentAt, request.Xid));
            else if (step.MayChangeAcl)
                Remove(Paths.Join(request.Root, step.Path));
        }
    }

    public void OnAnswer(Request request, ErrorCode error)
    {
        // The parent is closed, and may admit this client's address at its next attempt.
        if (error == ErrorCode.NoAuth)
            Clear();
        if (error != ErrorCode.Ok)
            return;
        foreach (var step in request.Steps)
        {
            if (MakesOpenParent(step) && Paths.Join(request.Root, step.Path) is var path
                && _created.GetValueOrDefault(path).Xid == request.Xid)
            {
                _created[path] = (request.SentAt, Confirmed);
            }
        }
    }

    private static bool MakesOpenParent(in Transaction.Operation step) =>
        step.OpCode is OpCode.Create or OpCode.Create2 or OpCode.CreateContainer
        && step.Options.Mode is CreateMode.Persistent or CreateMode.Container
        && step.Options.Acl?.SequenceEqual(AclEntry.Open) != false;

    private static void Store<T>(Dictionary<string, T> entries, string path, T value)
    {
        if (entries.Count >= Max && !entries.ContainsKey(path))
            entries.Clear();
        entries[path] = value;
    }

    private TimeSpan AgeOf(string path, TimeSpan now)
    {
        if (_created.TryGetValue(path, out var created) && created.Xid == Confirmed)
        {
            _created.Remove(path);
            Add(path, created.At);
        }

        return _parents.TryGetValue(path, out var readAt) ? now - readAt : TimeSpan.MaxValue;
    }
}
