using Quoll.Core.Quorum;

namespace Quoll.Core.Election;

/// <summary>Decides which servers are sent this server's vote.</summary>
/// <param name="self">This server's id.</param>
/// <param name="members">The ensemble.</param>
/// <param name="lane">Receives the messages.</param>
internal sealed class VoteSender(long self, Membership members, PeerLane lane)
{
    /// <summary>A server with another list may answer each vote, so the same answer is not sent again within this time.</summary>
    private const int RepeatAfterMs = 200;

    private readonly Dictionary<long, (Notification Message, Instant At)> _answers = [];

    public void Send(long to, in Notification message) => lane.Notify(to, message);

    /// <summary>Sends to all voters, to a nominee that it names, and to all servers whose files have other voters.</summary>
    /// <param name="message">The message.</param>
    /// <param name="asksObservers">Also sends to the observers: their own files may make them voters.</param>
    public void SendToAll(in Notification message, bool asksObservers = false)
    {
        IEnumerable<long> observers = asksObservers ? members.Current.Members.Keys : [];
        foreach (var server in members.Voters.Union(observers).Union(members.Others.WithOtherVoters))
        {
            if (server != self)
                Send(server, message);
        }

        if (message.State == ServerState.Looking && members.Nominees.Contains(message.Vote.Leader))
            Send(message.Vote.Leader, message);
    }

    public void Answer(long to, in Notification message, Instant now)
    {
        if (members.Votes || NeedsAnswerOfObserver(to))
            SendSparingly(to, message, now);
    }

    /// <summary>Sends a message, unless the server has just had the same one.</summary>
    public void SendSparingly(long to, in Notification message, Instant now)
    {
        if (_answers.TryGetValue(to, out var last) && last.Message == message && now - last.At < RepeatAfterMs)
            return;
        _answers[to] = (message, now);
        Send(to, message);
    }

    // Voters answer each message of an observer. If that answered too, the exchange would not end. But a server with
    // another list may know only servers that do not vote.
    private bool NeedsAnswerOfObserver(long server) => members.Others.HasOtherVoters(server)
        || (members.MayChange && members.Others.ConfigOf(server)?.Version < members.Current.Version);
}
