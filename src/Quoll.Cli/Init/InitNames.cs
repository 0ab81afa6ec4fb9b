using System.Net;
using System.Text.RegularExpressions;

namespace Quoll.Cli.Init;

/// <summary>Accepts only names that need no escaping in a subject, an ACL, a path or a configuration file.</summary>
internal static partial class InitNames
{
    public const string Admin = "admin";
    public const string ColleaguePrefix = "superuser-";

    private const int MaxHostLength = 253;
    private const int MaxServers = 254;

    /// <summary>Reads a list of hosts, and gives each its standard spelling.</summary>
    public static string[] Servers(string list) => list.Split(',') is { Length: <= MaxServers } hosts
        ? Distinct([.. hosts.Select(Server)])
        : throw new UsageException($"An ensemble can have at most {MaxServers} servers.");

    public static string[] Applications(string? list) => Distinct([.. (list?.Split(',') ?? []).Select(Application)]);

    /// <exception cref="UsageException">The name cannot be that of a client.</exception>
    public static void CheckRevocable(string name, string[] servers)
    {
        if (servers.Contains(name, StringComparer.OrdinalIgnoreCase) || name.Split('.') is ["server", _])
        {
            throw Invalid(name, "is a server. Its key cannot be revoked, because clients would still trust it. "
                + "Change the CA, as docs/operate/tls.md describes");
        }

        if (!name.Equals(Admin, StringComparison.OrdinalIgnoreCase))
            Application(name);
    }

    /// <summary>Case does not count, because the file systems of Windows and macOS ignore it.</summary>
    public static string[] Distinct(string[] names)
    {
        foreach (var same in names.GroupBy(name => name.ToUpperInvariant()).Where(same => same.Count() > 1))
            throw Invalid(same.Last(), $"is already in use as '{same.First()}' (case is ignored). Choose another name");
        return names;
    }

    /// <summary>The host as it is written before a port.</summary>
    public static string Bracketed(string host) => host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;

    public static bool IsWord(string name) => Word().IsMatch(name);

    public static string FolderOf(string host) => host.Replace(':', '_');

    private static string Server(string name)
    {
        var bare = name is ['[', .. var inner, ']'] ? inner : name;

        // The framework also reads ports, zones and short forms such as 10.1.
        if (Address().IsMatch(bare) && IPAddress.TryParse(bare, out var address))
        {
            return address.GetAddressBytes().Any(part => part != 0)
                ? $"{address}"
                : throw Invalid(name, "is not the address of one machine");
        }

        var host = name.ToLowerInvariant();
        if (host.Length > MaxHostLength || !Host().IsMatch(host) || IPAddress.TryParse(host, out _))
            throw Invalid(name, "is not a host name or an IP address. Separate the servers by commas, without ports");
        return Unreserved(host);
    }

    private static string Application(string name)
    {
        if (name.Equals("zookeeper", StringComparison.OrdinalIgnoreCase))
            throw Invalid(name, "is reserved. Choose another name");
        return Word().IsMatch(name)
            ? Unreserved(name)
            : throw Invalid(name, "is an invalid client name. Use a letter and then up to 63 letters, digits, - or _");
    }

    private static string Unreserved(string name) =>
        Reserved().IsMatch(name.ToLowerInvariant()) ? throw Invalid(name, "is reserved. Choose another name") : name;

    private static UsageException Invalid(string name, string why) => new($"'{name}' {why}.");

    [GeneratedRegex(@"\A([0-9A-Fa-f]*:[0-9A-Fa-f:]+|(0|[1-9][0-9]*)(\.(0|[1-9][0-9]*)){3})\z")]
    private static partial Regex Address();

    [GeneratedRegex(@"\A((?!-)[a-z0-9-]{1,63}(?<!-)\.)*(?!-|[0-9]+\z)[a-z0-9-]{1,63}(?<!-)\z")]
    private static partial Regex Host();

    [GeneratedRegex(@"\A[A-Za-z][A-Za-z0-9_-]{0,63}\z")]
    private static partial Regex Word();

    // The superuser, the domain in the certificates of clients, and the devices of Windows.
    [GeneratedRegex(@"\A(admin|.*\.invalid|con|prn|aux|nul|com[0-9]|lpt[0-9])\z")]
    private static partial Regex Reserved();
}
