using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Quoll.Core.Quorum;
using Quoll.Protocol;

namespace Quoll.Tools.Survey;

/// <summary>Finds the addresses at which the members of an ensemble serve clients, as host:port.</summary>
/// <param name="ensemble">The members.</param>
/// <param name="usesTls">The caller connects with TLS.</param>
/// <param name="knownPort">The port at which one member answers. Those whose lines have none usually share it.</param>
internal sealed class ClientAddresses(EnsembleConfig ensemble, bool usesTls, int? knownPort)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public string WhyUnknown =>
        $"its server.N entry has no usable {(usesTls ? "TLS" : "plaintext")} client address";

    /// <summary>The address in a member's line, or else a guess; null if there is neither.</summary>
    public string? Of(Member member)
    {
        var (named, port) = InLine(member);
        if (port is null && SharesHost(member, ensemble.Members.Values))
            return null;
        return (port ?? knownPort) is { } number ? Join(member, named, number) : null;
    }

    public bool IsGuess(Member member) => InLine(member).Port is null;

    /// <summary>
    /// The address in a member's line, or else the only named server on its host; null if there is neither. It never
    /// guesses, so it also suits a member that has stopped or has not joined yet, where nothing could confirm a guess.
    /// </summary>
    public static string? Stated(Member member, IEnumerable<Member> all, IEnumerable<string> named, bool isTls)
    {
        if ((isTls || member.ClientPort is null) && member.SecureClient is { } secure)
            return Join(member, secure.Host, secure.Port);
        var there = named.Where(each => each[..each.LastIndexOf(':')] == Member.InBrackets(member.Addresses[0].Host));
        var given = there.ToArray() is [var only] && !SharesHost(member, all) ? only : null;

        // The port in the line takes TLS only with client.portUnification.
        if (isTls && given is not null)
            return given;
        return member.ClientPort is { } port ? Join(member, member.ClientHost, port) : given;
    }

    private static bool SharesHost(Member member, IEnumerable<Member> all) =>
        all.Count(other => other.Addresses[0].Host == member.Addresses[0].Host) > 1;

    /// <summary>Null for a loopback address of another machine. A wildcard stands for the member's own host.</summary>
    private static string? Join(Member member, string? clientHost, int port)
    {
        var own = member.Addresses[0].Host;
        var host = clientHost is null || HostAddresses.IsWildcard(clientHost) ? own : clientHost;
        return IsLoopback(host) && !IsLoopback(own) ? null : $"{Member.InBrackets(host)}:{port}";
    }

    public static int PortOf(string address) =>
        int.Parse(address.AsSpan(address.LastIndexOf(':') + 1), CultureInfo.InvariantCulture);

    public static async Task<bool> AreSameAsync(string one, string other) => one == other
        || (PortOf(one) == PortOf(other) && (await ResolveAsync(one)).Intersect(await ResolveAsync(other)).Any());

    /// <summary>Returns no address for a name that does not resolve. A question to the server reports that.</summary>
    public static async Task<IPAddress[]> ResolveAsync(string address)
    {
        try
        {
            var host = address[..address.LastIndexOf(':')].Trim('[', ']');
            return await NameMemory.Shared.RequireAsync(host, CancellationToken.None).WaitAsync(Timeout);
        }
        catch (Exception e) when (e is SocketException or TimeoutException)
        {
            return [];
        }
    }

    private (string? Host, int? Port) InLine(Member member)
    {
        if (usesTls && member.SecureClient is { } secure)
            return secure;

        // With portUnification, the ports in the lines also take TLS.
        var isUsable = !usesTls || ensemble.Members.Values.Any(other => other.ClientPort == knownPort);
        return isUsable ? (member.ClientHost, member.ClientPort) : default;
    }

    public static bool IsLoopback(string host) =>
        host is "localhost" or "::1" || host.StartsWith("127.", StringComparison.Ordinal);
}
