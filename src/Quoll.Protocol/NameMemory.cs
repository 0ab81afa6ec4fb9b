using System.Net;
using System.Net.Sockets;

namespace Quoll.Protocol;

/// <summary>
/// Resolves the names of servers, for clients, commands and servers. Each name has one lookup at a time, on a thread of
/// its own, and a late answer is kept. If a lookup is slow or fails temporarily, the caller gets the last answer,
/// unless that is too old for the caller.
/// </summary>
/// <param name="resolve">Asks the name servers, and blocks.</param>
/// <param name="clock">Measures the ages of answers.</param>
internal sealed class NameMemory(Func<string, IPAddress[]> resolve, TimeProvider clock)
{
    /// <summary>The greatest age for a caller that would not notice if the address now had another ensemble.</summary>
    public static readonly TimeSpan Recent = TimeSpan.FromSeconds(30);

    public static readonly TimeSpan AnyAge = TimeSpan.MaxValue;

    /// <summary>A lookup that takes longer is slow.</summary>
    public static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(250);

    private const int MaxNames = 4096;
    private readonly Dictionary<string, Entry> _names = [];

    public static NameMemory Shared { get; } = new(HostAddresses.Of, TimeProvider.System);

    /// <summary>Runs the lookup of a name.</summary>
    public Action<Action> Start { get; init; } = OnThread;

    public static string Unfinished(string host) => $"the lookup of the name {host} has not finished";

    public bool Knows(string host)
    {
        lock (_names)
            return IPAddress.TryParse(host, out _) || _names.GetValueOrDefault(host)?.Last.At is not null;
    }

    /// <summary>Starts a lookup, unless one is running.</summary>
    /// <param name="host">The name.</param>
    /// <param name="runsHere">True if a new lookup runs within the call, and so needs no thread.</param>
    public NameLookup Begin(string host, bool runsHere = false)
    {
        if (IPAddress.TryParse(host, out var address))
            return new(host, new Entry(clock) { Last = new([address], clock.GetTimestamp()) });
        TaskCompletionSource? done = null;
        NameLookup lookup;
        Entry? entry;
        lock (_names)
        {
            if (_names.Count >= MaxNames && !_names.ContainsKey(host))
                _names.Clear();
            if (!_names.TryGetValue(host, out entry))
                _names[host] = entry = new Entry(clock);
            if (entry.Done.IsCompleted)
            {
                done = new(TaskCreationOptions.RunContinuationsAsynchronously);
                (entry.Done, entry.AskedAt) = (done.Task, clock.GetTimestamp());
            }

            lookup = new(host, entry);
        }

        if (done is not null && runsHere)
            Run(host, entry, done);
        else if (done is not null)
            Start(() => Run(host, entry, done));
        return lookup;
    }

    /// <summary>For commands and probes: returns a recent answer, and waits only briefly if there is one.</summary>
    /// <exception cref="SocketException">The lookup has failed, and there is no such answer.</exception>
    /// <exception cref="UnfinishedLookupException">The token has fired.</exception>
    public async Task<IPAddress[]> RequireAsync(string host, CancellationToken stop)
    {
        var lookup = Begin(host);
        await lookup.WaitAsync(() => lookup.HasAnswer(Recent), stop).ConfigureAwait(false);
        return lookup.Done.IsCompleted || lookup.HasAnswer(Recent)
            ? lookup.Require(Recent)
            : throw new UnfinishedLookupException(host, stop);
    }

    /// <summary>
    /// For servers, which recognize each other: returns the last addresses that a name has ever had, even if the name
    /// is gone. An ensemble can then still elect a leader. The result is empty if the name was never resolved.
    /// </summary>
    public async Task<IPAddress[]> FindAsync(string host, CancellationToken stop)
    {
        var lookup = Begin(host);
        await lookup.WaitAsync(() => lookup.LastAddresses is not [], stop).ConfigureAwait(false);
        return lookup.LastAddresses;
    }

    /// <summary>Returns the last addresses of a known name at once. The lookup updates them for later calls.</summary>
    public Task<IPAddress[]> RecallAsync(string host, CancellationToken stop) =>
        Begin(host).LastAddresses is [_, ..] known ? Task.FromResult(known) : FindAsync(host, stop);

    private static void OnThread(Action lookUp)
    {
        try
        {
            new Thread(lookUp.Invoke) { IsBackground = true, Name = "Quoll lookup" }.UnsafeStart();
        }
        catch (OutOfMemoryException)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static late => late(), lookUp, preferLocal: false);
        }
    }

    private void Run(string host, Entry entry, TaskCompletionSource done)
    {
        try
        {
            (entry.Last, entry.Failure) = (new(resolve(host), clock.GetTimestamp()), null);
        }
#pragma warning disable CA1031 // On this thread, an exception would end the process. The callers report it.
        catch (Exception e)
#pragma warning restore CA1031
        {
            entry.Failure = e as SocketException ?? new((int)SocketError.HostNotFound, e.Message);
            if (entry.Failure.SocketErrorCode is SocketError.HostNotFound or SocketError.NoData)
                entry.Last = entry.Last with { At = null };
        }

        lock (_names)
        {
            (entry.EndedAt, entry.Took) = (clock.GetTimestamp(), clock.GetElapsedTime(entry.AskedAt));
            done.SetResult();
        }
    }

    /// <param name="Addresses">The last addresses that the name has had.</param>
    /// <param name="At">The time of that answer; null if there is none, or the name no longer exists.</param>
    internal sealed record Answer(IPAddress[] Addresses, long? At);

    /// <summary>One name. Only its lookup writes the answer and the failure; the rest changes under the lock.</summary>
    internal sealed class Entry(TimeProvider clock)
    {
        public TimeProvider Clock => clock;

        public Answer Last { get; set; } = new([], null);

        public SocketException? Failure { get; set; }

        public Task Done { get; set; } = Task.CompletedTask;

        public long AskedAt { get; set; }

        public long EndedAt { get; set; }

        public TimeSpan Took { get; set; }
    }
}

/// <summary>The caller's time was over before a name server had answered.</summary>
internal sealed class UnfinishedLookupException(string host, CancellationToken token)
    : OperationCanceledException(NameMemory.Unfinished(host), token);
