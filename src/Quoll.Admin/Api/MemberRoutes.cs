using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Quoll.Admin.Http;
using Quoll.Core.Access;
using Quoll.Protocol;
using Quoll.Server.Config;
using Quoll.Server.Status;
using Quoll.Server.Tls;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;
using Member = Quoll.Core.Quorum.Member;

namespace Quoll.Admin.Api;

/// <summary>
/// Decides how this server asks another member: as anyone at a plaintext port if the member has one, and otherwise by
/// TLS, with a <see cref="ServerProof"/> and a description of the <see cref="Viewer"/>.
/// </summary>
internal sealed class MemberRoutes(AdminSubject subject)
{
    /// <summary>The time (ms) for which the choice of the stores holds.</summary>
    private const int Fresh = 2_000;

    /// <summary>After a refused certificate, a server is not asked for this time (ms). It logs each refusal.</summary>
    private const int Pause = 60_000;

    /// <summary>The most questions to one member at a time. They count towards its <c>maxClientCnxns</c>.</summary>
    private const int MaxQuestions = 8;

    /// <summary>A viewer waits a little longer than a question may take to connect.</summary>
    private static readonly TimeSpan ViewersWait = FourLetterWord.ShortLimit + TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The first question stays open after its viewer has given up, and later viewers share it. Closed ones would
    /// collect in a paused server's queue of connections, and exceed its <c>maxClientCnxns</c> when it continues.
    /// </summary>
    private static readonly FourLetterWord Words =
        new(Tls: null) { Limit = TimeSpan.FromSeconds(30), LookupLimit = null };

    private static readonly WordAnswer Late =
        new(Contact.Late, null, FourLetterWord.WhyLate(FourLetterWord.ShortLimit));

    private readonly ServerQuestions _questions = new(Words);
    private readonly ConcurrentDictionary<string, Task<WordAnswer>> _openQuestions = new();
    private readonly ConcurrentDictionary<long, SemaphoreSlim> _turns = new();
    private readonly ConcurrentDictionary<string, (long Until, WordAnswer Answer)> _refusals = new();
    private readonly Lock _gate = new();
    private (long Until, ConnectionSecurity? Stores) _choice;

    /// <summary>Null for a standalone server.</summary>
    public static ClientAddresses? PlainAddressesIn(ServerConfig config) =>
        config.Quorum.Ensemble is { } ensemble ? new(ensemble, usesTls: false, config.Listen.Port) : null;

    /// <summary>True if the member probably has a plaintext port that this server can reach.</summary>
    public static bool HasPlainPort(ServerConfig config, Member member)
    {
        // The guess is that the member listens as this server does. A port on loopback is then out of reach, so the
        // guess is used only if the member has no TLS port either.
        var plain = PlainAddressesIn(config)!;
        var isLocal = config.Listen.Address is { } own && IPAddress.IsLoopback(own);
        var isOutOfReach = isLocal && plain.IsGuess(member) && !ClientAddresses.IsLoopback(member.Addresses[0].Host);
        return plain.Of(member) is not null && (!isOutOfReach || SecureAddressesIn(config).Of(member) is null);
    }

    /// <param name="member">A member of this server's ensemble.</param>
    /// <param name="viewer">The identities of the user for whom this server asks.</param>
    public MemberRoute To(Member member, ProvedIdentity[] viewer)
    {
        var route = Choose(member, viewer);
        return route with { Questions = route.Questions with { Send = SendInTurnAsync } };

        // A question's timeout begins with its turn, so a burst of viewers makes no member seem down.
        async Task<WordAnswer> SendInTurnAsync(string server, string text, CancellationToken stop)
        {
            var turns = _turns.GetOrAdd(member.Id, _ => new SemaphoreSlim(MaxQuestions));
            await turns.WaitAsync(stop);
            try
            {
                return await SendOrShareAsync(route.Questions, server, text, stop);
            }
            finally
            {
                turns.Release();
            }
        }
    }

    private static ClientAddresses SecureAddressesIn(ServerConfig config) =>
        new(config.Quorum.Ensemble!, usesTls: true, config.Tls.Port);

    private async Task<WordAnswer> SendOrShareAsync(
        ServerQuestions questions, string server, string text, CancellationToken stop)
    {
        // Each series of questions begins with srvr, so no other word reaches a paused server again and again.
        var staysOpen = text == "srvr";
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var question = staysOpen && _openQuestions.GetValueOrDefault(server) is { IsCompleted: false } open
            ? open
            : questions.Send(server, text, staysOpen ? CancellationToken.None : end.Token);
        if (staysOpen)
            _openQuestions[server] = question;
        try
        {
            return await question.WaitAsync(ViewersWait, stop);
        }
        catch (TimeoutException)
        {
            await end.CancelAsync();
            return Late;
        }
    }

    private MemberRoute Choose(Member member, ProvedIdentity[] viewer)
    {
        var config = subject.Configuration();
        var (plain, secure) = (PlainAddressesIn(config)!, SecureAddressesIn(config));

        // The empty parameter only tells the other server that advice for the shell would not help.
        if (HasPlainPort(config, member))
            return new(plain, _questions with { Wrap = question => Insert($"{Viewer.Key}=", question) });
        if (secure.Of(member) is null)
            return new(plain, _questions) { Obstacle = "its server.N entry has no usable client address" };
        if (Stores(secure.Of(config.Quorum.Self)) is not { } stores)
        {
            return new(plain, _questions)
            {
                Obstacle = "it needs TLS, and this server has no certificate that its own client port would accept",
            };
        }

        var parameters = Viewer.Of(viewer, subject.Revoked.InForce.Fingerprint).Parameters;
        var questions = _questions with
        {
            Send = (server, text, stop) => SendAsync(server, text, stores, stop),
            Wrap = question => ServerProof.Sign(
                Insert(parameters, question), member.Id, config.Peer.SessionSecret, DateTimeOffset.UtcNow),
        };
        return new(secure, questions) { TrustsSilence = false };
    }

    private static string Insert(string parameters, string question) =>
        question.Insert(question.IndexOf('?', StringComparison.Ordinal) + 1, $"{parameters}&");

    // Each series of questions begins with srvr, which every server answers if it accepts the certificate. A server
    // that stops or is full closes the connection before the handshake, and is asked again at once.
    private async Task<WordAnswer> SendAsync(
        string server, string text, ConnectionSecurity stores, CancellationToken stop)
    {
        if (_refusals.TryGetValue(server, out var refusal) && Environment.TickCount64 < refusal.Until)
            return refusal.Answer;
        var answer = await WordsWith(stores).AskAsync(server, text, stop);
        var why = answer switch
        {
            { Contact: Contact.Distrusted } or { Contact: Contact.Rejected, WasSecured: false } =>
                $"the TLS handshake failed: {answer.Why}",
            { WasSecured: true, Contact: not (Contact.Answered or Contact.Late) } =>
                "it has closed the connection, and may have refused this server's certificate",
            _ => null,
        };
        if (answer.Contact == Contact.Answered)
            _refusals.TryRemove(server, out _);
        else if (text == "srvr" && why is not null)
            _refusals[server] = (Environment.TickCount64 + Pause, answer = answer with { Why = why });
        return answer;
    }

    // The CA is asked after the handshake, because its answer needs the thread on which the handshake runs.
    private static FourLetterWord WordsWith(ConnectionSecurity stores)
    {
        List<X509Certificate2> kept = [];
        return Words with
        {
            Tls = () => stores.ToServer(Keep),
            AfterHandshake = stores.Revocations is { } ca ? stop => ca.WhyRefusedAsync(kept).WaitAsync(stop) : null,
        };

        string? Keep(List<X509Certificate2> path)
        {
            if (stores.Options.ChecksRevocation)
                kept = path.ConvertAll(one => new X509Certificate2(one));
            return null;
        }
    }

    // The other servers probably have the same settings, so the stores must be those with which this one could ask
    // itself. Those of the client port come first, because their versions of TLS match that port.
    private ConnectionSecurity? Stores(string? ownAddress)
    {
        lock (_gate)
        {
            if (Environment.TickCount64 >= _choice.Until)
            {
                var host = ownAddress?[..ownAddress.LastIndexOf(':')].Trim('[', ']');
                ConnectionSecurity?[] all = [subject.Certificates.ForClients, subject.Certificates.ForPeers];
                var fitting = all.OfType<ConnectionSecurity>().FirstOrDefault(stores => CouldAskItself(stores, host));
                _choice = (Environment.TickCount64 + Fresh, fitting);
            }

            return _choice.Stores;
        }
    }

    private bool CouldAskItself(ConnectionSecurity stores, string? host)
    {
        if (subject.Certificates.ForClients is not { } port || !Trusts(stores, port, CertificateFacts.ServerUse))
            return false;
        var checksHost = stores.Options.ChecksNames && host is not null && !HostAddresses.IsWildcard(host);
        if (checksHost && !CertificateFacts.Names(port.Stores.Current.Certificate!.TargetCertificate, host!))
            return false;
        if (port.Options.Demand == CertificateDemand.None)
            return true;
        var own = stores.Stores.Current.Certificate!.TargetCertificate;
        var isRevoked = subject.Revoked.InForce.Rejects(own.NotBefore, JavaName.TextsOf(own));
        return !isRevoked && Trusts(port, stores, CertificateFacts.ClientUse);
    }

    private static bool Trusts(ConnectionSecurity judge, ConnectionSecurity owner, string use) =>
        owner.Stores.Current.Certificate is { } shown && PeerTrust.WhyRefused(
            shown.TargetCertificate, [.. shown.IntermediateCertificates], judge.Stores.Current.Trusted, use,
            DateTimeOffset.UtcNow) is null;
}
