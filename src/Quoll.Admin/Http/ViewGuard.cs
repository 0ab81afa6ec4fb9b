using Quoll.Core.Access;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Server.Clients;
using Quoll.Server.Config;
using Quoll.Server.Status;

namespace Quoll.Admin.Http;

/// <summary>
/// Decides who may use the word <c>view</c>: the machines of the ensemble, whose users can open a console anyway, and
/// the owners of the root. The rules of the API apply besides.
/// </summary>
internal sealed class ViewGuard(AdminSubject subject)
{
    private const string Owners = "the superuser and users with all permissions on /";

    private const string Unrecognized = "it has not recognized the asking server: both need the same "
        + "sessionSecretFile, and clocks that differ by less than a minute";

    /// <summary>The sender, with the identities of its session's connection if it shows that one's pass.</summary>
    public async Task<(Caller Caller, bool HasPass)> IdentifyAsync(ViewQuestion question, long? session, long? pass)
    {
        var address = ClientListener.AddressOf(question.From);
        ProvedIdentity[] anyone = [new("ip", address)];
        var identities = session is not { } id ? anyone : await subject.Loop.AskAsync(peer =>
            peer.Introspection.ClientOf(id) is { Pass: not 0 } known && (known.Pass, known.Address) == (pass, address)
                ? known.Identities
                : anyone);
        var caller = new Caller(question.From, identities) { To = question.To, IsEncrypted = question.IsEncrypted };
        return (caller, identities != anyone);
    }

    /// <summary>The user for whom another server asks. That server's own identities and address do not count.</summary>
    public static Caller CallerOf(ViewQuestion question, Viewer viewer) =>
        new(question.From, viewer.Identities) { To = question.To, IsEncrypted = true, Viewer = viewer };

    /// <summary>Returns null if the caller may ask.</summary>
    public async Task<string?> WhyRefusedAsync(ViewQuestion question, Caller caller)
    {
        // After an invalid proof, the rules have judged the asking server, and say nothing about its viewer.
        var why = await ApplyRulesAsync(question, caller);
        return why is not null && question.Proof == Proof.Invalid ? Unrecognized : why;
    }

    /// <summary>True if the caller could read the members in a session, whose id also shows the server's.</summary>
    public async Task<bool> MayReadConfigAsync(Caller caller) => IsAdmitted(caller) && await subject.Loop.AskAsync(
        peer => peer.Introspection.Tree.Find(Database.ConfigPath) is not 0 and var config
            && peer.Introspection.MayUse(config, Permissions.Read, caller.Identities));

    private async Task<string?> ApplyRulesAsync(ViewQuestion question, Caller caller)
    {
        var revoked = subject.Revoked.InForce;
        if (caller is { Viewer: { } viewer, HasCertificate: true } && viewer.Revoked != revoked.Fingerprint)
            return "it has another list of revoked certificates (revokedCertificatesFile), which may name yours";
        var (ownsRoot, readsRoot) = await subject.Loop.AskAsync(peer => (
            peer.Introspection.OwnsRoot(caller.Identities),
            peer.Introspection.MayUse(DataTree.Root, Permissions.Read, caller.Identities)));
        if (!ownsRoot && WhyOnlyOwners(question, caller) is { } why)
            return why + AdviceFor(question);
        if (!IsAdmitted(caller))
            return $"it answers only users who have logged in{AdviceFor(question)}";
        if (readsRoot)
            return null;
        return IsFromConsole(question)
            ? "not everyone may read the root znode, and a console does not pass on your name"
            : "it answers only users who may read the root znode";
    }

    private static bool IsFromConsole(ViewQuestion question) =>
        question.Line.Contains($"?{Viewer.Key}=", StringComparison.Ordinal);

    private string AdviceFor(ViewQuestion question) => question switch
    {
        // The user of a console cannot pass options to the other servers.
        _ when IsFromConsole(question) => "",
        _ when subject.Configuration().Peer.HasOnlySuperSubject =>
            ". Use --client-configuration with the certificate of such a user",
        _ => ". Use --auth to log in as such a user",
    };

    private bool IsAdmitted(Caller caller)
    {
        try
        {
            subject.Gate.Admit(caller);
            return true;
        }
        catch (ApiException)
        {
            return false;
        }
    }

    private string? WhyOnlyOwners(ViewQuestion question, Caller caller) => subject.Configuration() switch
    {
        var config when IsWhitelisted(config, question, caller) => null,
        { Admin.Http.IsOn: false } or { Admin.HasConsole: false } =>
            $"with the web console disabled, it answers only {Owners}",
        _ when caller is { Viewer: not null, HasCertificate: true } => null,
        { Admin.Http.AllowsPlain: false } => $"its admin port is HTTPS-only, so it answers only {Owners}",
        _ when caller.Viewer is not null || question.IsMember || caller.IsOwnMachine => null,
        _ => $"it answers only the ensemble's machines, {Owners}",
    };

    // Many configurations from Apache's server have "*", where no word returns a znode's data. The feed does.
    private static bool IsWhitelisted(ServerConfig config, ViewQuestion question, Caller caller)
    {
        if (config.Commands.Contains(ViewQuestion.Word))
            return true;
        var isFeed = question.Line.StartsWith("changes", StringComparison.Ordinal);
        var isOperator = config.Admin.HasConsole && (question.IsMember || caller.IsOwnMachine);
        return config.Commands.Contains("*") && (!isFeed || isOperator);
    }
}
