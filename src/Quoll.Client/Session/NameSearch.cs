using System.Net;
using Quoll.Protocol;

namespace Quoll.Client.Session;

/// <summary>Finds the addresses for an attempt to connect.</summary>
/// <param name="names">The memory of names.</param>
/// <param name="maxAge">The age up to which an earlier answer will do.</param>
/// <param name="limit">The attempt's time. An old address may waste all of it, so the lookup gets half.</param>
/// <param name="all">The servers that the client may try next.</param>
internal sealed class NameSearch(NameMemory names, TimeSpan maxAge, TimeSpan limit, IReadOnlyList<ServerAddress> all)
{
    /// <summary>True if <see cref="Find"/> has returned an answer that is not recent.</summary>
    public bool HasFoundOld { get; private set; }

    /// <summary>Blocks, and so needs no thread pool.</summary>
    public IPAddress[] Find(string host, CancellationToken ended)
    {
        var lookup = Begin(host);

        // The name servers may be down by the time that the client needs another server.
        var others = all.Select(server => server.Host).Where(other => other != host).ToList();
        if (others.FindAll(other => !names.Knows(other)) is [_, ..] unknown)
            OwnThread.Post(() => unknown.ForEach(other => Begin(other)));
        if (!lookup.Done.Wait(lookup.Left(Lifetime.Earlier(NameMemory.Moment, limit / 2)), ended))
        {
            // Otherwise each name would cost an attempt of its own.
            others.ForEach(other => Begin(other));
            if (!lookup.Done.Wait(lookup.Left(limit / 2), ended) && !lookup.HasAnswer(maxAge))
                lookup.Done.Wait(ended);
        }

        HasFoundOld = !lookup.HasAnswer(NameMemory.Recent);

        // A name may resolve to several servers. Not all clients of a program should choose the same one.
        var addresses = lookup.Require(maxAge);
        Random.Shared.Shuffle(addresses);
        return addresses;
    }

    private NameLookup Begin(string host) => names.Begin(host, runsHere: host == "localhost");
}
