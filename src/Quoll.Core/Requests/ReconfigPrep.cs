using System.Globalization;
using System.Text;
using Quoll.Core.Access;
using Quoll.Core.Quorum;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>
/// Makes the ensemble configuration that a <c>reconfig</c> requests, and checks it in Apache's order.
/// </summary>
/// <param name="members">The members of the ensemble; null for a standalone server.</param>
/// <param name="options">The options of the peer.</param>
/// <param name="hasQuorum">Returns true if the servers that are in sync are a quorum of a new list. Only a leader knows.</param>
internal sealed class ReconfigPrep(Membership? members, PeerOptions options, Func<EnsembleConfig, bool> hasQuorum)
{
    /// <summary>Each is compared with all members.</summary>
    private const int MaxJoiners = 64;

    /// <summary>
    /// The error for a client without the permission; Ok for all other requests. The client's server refuses such a
    /// request, so that it costs no transaction. As Apache's leader does, it reports the missing permission last.
    /// </summary>
    public ErrorCode RefusalOf(
        ReadOnlySpan<byte> body, Database database, AccessControl access, ProvedIdentity[] identities)
    {
        var reader = new JuteReader(body);
        var request = ReconfigRequest.Read(ref reader);
        if (reader.Malformed || !options.ReconfigEnabled || members is null)
            return ErrorCode.Ok;
        var acl = database.Tree[database.Tree.Find(Database.ConfigPath)].Acl;
        if (access.Allows(database.Tree.Acls[acl], Permissions.Write, identities))
            return ErrorCode.Ok;
        var error = Prepare(request, zxid: 0, out _);
        return error == ErrorCode.Ok ? ErrorCode.NoAuth : error;
    }

    /// <param name="request">The request.</param>
    /// <param name="zxid">The transaction's zxid, which becomes the version of the list.</param>
    /// <param name="next">The new list.</param>
    public ErrorCode Prepare(in ReconfigRequest request, long zxid, out EnsembleConfig? next)
    {
        next = null;
        if (members is null)
            return ErrorCode.Unimplemented;
        if (!members.MayChange)
            return ErrorCode.ReconfigDisabled;
        if (members.Next is not null)
            return ErrorCode.ReconfigInProgress;
        if (request.CurConfigId != -1 && request.CurConfigId != members.Current.Version)
            return ErrorCode.BadVersion;
        next = request.NewMembers.IsNull
            ? Changed(members.Current, TextOf(request.LeavingServers), TextOf(request.JoiningServers))
            : EnsembleConfig.Parse(TextOf(request.NewMembers).Replace(',', '\n'));
        if (next is null || (options.StandaloneEnabled && next.Voters.Count == 1))
            return ErrorCode.BadArguments;
        next = next.WithVersion(zxid);
        return hasQuorum(next) ? ErrorCode.Ok : ErrorCode.NewConfigNoQuorum;
    }

    private static string TextOf(JuteBytes text) => Encoding.UTF8.GetString(text.Span);

    /// <summary>
    /// The list after a change, or null if that is invalid. First the servers leave, so that one request can replace a server.
    /// </summary>
    public static EnsembleConfig? Changed(EnsembleConfig current, string leaving, string joining)
    {
        if (!current.IsPlain)
            return null;
        var members = current.Members.ToDictionary();
        foreach (var id in leaving.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            if (!long.TryParse(id, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
                return null;
            members.Remove(number);
        }

        var joiners = joining.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (joiners.Length > MaxJoiners)
            return null;
        foreach (var line in joiners)
        {
            if (ReadJoiner(line) is not { } joiner || members.Values.Any(other => other.Id != joiner.Id && SharesAddress(joiner, other)))
                return null;
            members[joiner.Id] = joiner;
        }

        try
        {
            return new EnsembleConfig(members.Values);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    private static Member? ReadJoiner(string line) =>
        line.Split('=') is [var key, var value]
        && long.TryParse(key[(key.LastIndexOf('.') + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var id)
        && Member.Parse(id, value, out _) is { } member && (member.ClientPort ?? member.SecureClient?.Port) is not null
            ? member
            : null;

    // Hosts such as localhost are not compared: each server may mean its own machine by them.
    private static bool SharesAddress(Member one, Member other) => PortsOf(one).Intersect(PortsOf(other)).Any();

    private static IEnumerable<(string Host, int Port)> PortsOf(Member member) => member.Addresses
        .SelectMany(address => new[] { (address.Host, address.QuorumPort), (address.Host, address.ElectionPort) })
        .Append((member.ClientHost ?? "0.0.0.0", member.ClientPort ?? 0))
        .Append((member.SecureClient?.Host ?? "0.0.0.0", member.SecureClient?.Port ?? 0))
        .Where(port => port.Item2 != 0 && !IsOwnName(port.Item1));

    private static bool IsOwnName(string host) =>
        host is "localhost" or "0.0.0.0" or "::" or "::1" or "0:0:0:0:0:0:0:0" or "0:0:0:0:0:0:0:1"
        || host.StartsWith("127.", StringComparison.Ordinal);
}
