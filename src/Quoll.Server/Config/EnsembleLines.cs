using System.Globalization;
using System.Net;
using Quoll.Core.Quorum;

namespace Quoll.Server.Config;

/// <summary>
/// The lines <c>server.N=host:quorumPort:electionPort[:role][;[clientHost:]clientPort[;[host:]secureClientPort]]</c>, with <c>group.N</c>
/// and <c>weight.N</c>. As in Apache's server, a single participant is a standalone server, which needs no myid: many tools write such a
/// line. Several servers are an ensemble.
/// </summary>
internal static class EnsembleLines
{
    public static readonly string[] Prefixes = ["server.", "group.", "weight."];

    public static bool IsOne(string key) => KeyTraits.Has(Prefixes, key);

    public static ServerConfig Apply(ServerConfig config, IReadOnlyList<Setting> lines, ConfigReport report)
    {
        var errors = report.Errors.Count;
        var members = new Dictionary<Setting, Member>();
        foreach (var line in lines.Where(line => line.Key.StartsWith("server.", StringComparison.Ordinal)))
        {
            if (!TryNumber(line.Key, out var id))
                report.Error(line, $"{line.Key}: expected server.N, where N is the server's id");
            else if (Member.Parse(id, line.Value, out var error) is { } member)
                members.Add(line, member);
            else
                report.Error(line, $"{line.Key}={line.Value}: {error}");
        }

        if (report.Errors.Count > errors || members.Count == 0)
            return config;
        return config.Peer.StandaloneEnabled && members.Count == 1 && !WaitsToJoin(config, members.Single().Value)
            ? Alone(config, members.Single(), report)
            : Together(config, members, lines, report);
    }

    // A server that has taken the list of a single other server must not serve its own data as a standalone one.
    private static bool WaitsToJoin(ServerConfig config, Member only) =>
        config.Quorum is { ReconfigEnabled: true, DynamicFile: not null }
        && OwnLineFile.Read(config.Storage.DataDir) is { } own && own.Id != only.Id;

    private static ServerConfig Alone(ServerConfig config, KeyValuePair<Setting, Member> only, ConfigReport report)
    {
        if (only.Value.IsObserver)
            report.Error(only.Key, $"{only.Key.Key}={only.Key.Value}: the only server must be a participant");
        return WithClientAddress(config, only.Key, only.Value, report);
    }

    private static ServerConfig Together(
        ServerConfig config, Dictionary<Setting, Member> members, IReadOnlyList<Setting> lines, ConfigReport report)
    {
        var first = members.Keys.First();
        if (Ensemble(members.Values, lines, first, config.Quorum, report) is not { } ensemble)
            return config;
        if (config.Quorum.InitLimit == 0)
        {
            report.Error(first, "initLimit is missing. "
                + "Set it to the number of ticks that a server may take to join the leader; 10 is usual");
        }

        if (config.Quorum.SyncLimit == 0)
        {
            report.Error(first,
                "syncLimit is missing. Set it to the number of ticks for which a server may be silent; 5 is usual");
        }

        if (MyIdFile.Read(config, ensemble, first, report) is not { } id)
            return config;
        var (line, self) = members.FirstOrDefault(entry => entry.Value.Id == id);
        (line, self) = (line ?? first, self ?? OwnLineFile.Read(config.Storage.DataDir, id)!);
        var forObservers = config.Quorum.ObserverMasterPort;
        if (report.Find("observerMasterPort") is { } port && !self.IsObserver
            && self.Addresses.Any(at => forObservers == at.QuorumPort || forObservers == at.ElectionPort))
            report.Error(port, $"observerMasterPort={port.Value}: {line.Key} uses this port already");
        if (report.Find("peerType") is { } type && (type.Value == "observer") != self.IsObserver)
            report.Warn(type, $"peerType={type.Value}: ignored, because {line.Key} sets a different role");
        config = config with { Quorum = config.Quorum with { Ensemble = ensemble, ServerId = id, OwnLine = self } };
        return WithClientAddress(config, line, self, report);
    }

    private static EnsembleConfig? Ensemble(
        IEnumerable<Member> members, IReadOnlyList<Setting> lines, Setting first, QuorumSettings quorum, ConfigReport report)
    {
        var groups = new Dictionary<long, long>();
        var weights = new Dictionary<long, long>();
        var errors = report.Errors.Count;
        foreach (var line in lines)
        {
            if (line.Key.StartsWith("group.", StringComparison.Ordinal))
                ReadGroup(line, groups, report);
            else if (line.Key.StartsWith("weight.", StringComparison.Ordinal))
                ReadWeight(line, weights, report);
        }

        if (report.Errors.Count > errors)
            return null;
        try
        {
            return new EnsembleConfig(members, groups, weights, MemberFiles.VersionOf(quorum.DynamicFile ?? "") ?? 0);
        }
        catch (ArgumentException e)
        {
            report.Error(first, e.Message);
            return null;
        }
    }

    private static void ReadGroup(Setting line, Dictionary<long, long> groups, ConfigReport report)
    {
        var servers = line.Value.Split(':');
        if (!TryNumber(line.Key, out var group) || !Array.TrueForAll(servers, server => long.TryParse(server, out _)))
            report.Error(line, $"{line.Key}={line.Value}: expected server ids, separated by colons");
        else if (Array.Find(servers, server => !groups.TryAdd(long.Parse(server, CultureInfo.InvariantCulture), group)) is { } twice)
            report.Error(line, $"{line.Key}={line.Value}: server {twice} is in a group already");
    }

    private static void ReadWeight(Setting line, Dictionary<long, long> weights, ConfigReport report)
    {
        if (!TryNumber(line.Key, out var server) || !long.TryParse(line.Value, out var weight) || weight is < 0 or > int.MaxValue)
            report.Error(line,
                $"{line.Key}={line.Value}: expected weight.N=W, with a server id N and a weight W of at least 0");
        else
            weights[server] = weight;
    }

    /// <summary>The client address in a server line overrides the keys of the file, but must not contradict them.</summary>
    private static ServerConfig WithClientAddress(ServerConfig config, Setting line, Member self, ConfigReport report)
    {
        if (self.SecureClient is { } secure
            && TryAddress("secureClientPort", secure, (config.Tls.Address, config.Tls.Port), out var secureAddress))
        {
            config = config with { Tls = config.Tls with { Address = secureAddress, Port = secure.Port } };
            if ((report.Find("secureClientPort") ?? report.Find("client.portUnification")) is null)
                TlsChecks.CheckStores(line, config.Tls.Clients, needsTrust: config.Tls.Clients.Demand != CertificateDemand.None, report);
        }

        if (self.ClientPort is { } port
            && TryAddress("clientPort", (self.ClientHost, port), (config.Listen.Address, config.Listen.Port), out var address))
            config = config with { Listen = config.Listen with { Address = address, Port = port } };
        return config;

        bool TryAddress(string key, (string? Host, int Port) inLine, (IPAddress? Address, int? Port) own, out IPAddress? address)
        {
            address = null;
            if (inLine.Host is { } host && !KeyKinds.TryReadAddress(host, out address))
            {
                report.Error(line, $"{line.Key}={line.Value}: expected [host:]port for clients after the semicolon");
                return false;
            }

            var portDiffers = report.Find(key) is not null && own.Port != inLine.Port;
            var addressGiven = report.Find(key + "Address") is not null;
            if (portDiffers || (addressGiven && own.Address is { } other && !other.Equals(address)))
                report.Error(line, $"{line.Key}={line.Value}: the client address differs from {key} and {key}Address");
            return true;
        }
    }

    /// <summary>The configuration with the list that a <c>reconfig</c> has made, if the file has an older one.</summary>
    public static ServerConfig WithSaved(ServerConfig config, EnsembleConfig saved)
    {
        if (config.Quorum.Ensemble is not { } configured)
            return config;
        var newer = Membership.Newer(configured, saved);
        config = config with { Quorum = config.Quorum with { Ensemble = newer } };
        return newer == saved && saved.Members.TryGetValue(config.Quorum.ServerId, out var self) ? WithLine(config, self) : config;
    }

    /// <summary>Describes how the configured list differs from the saved one, which the server uses; null if they agree.</summary>
    public static string? Unused(EnsembleConfig configured, EnsembleConfig saved)
    {
        if (saved.DifferenceTo(configured) is { } difference)
            return difference;
        var moved = configured.Members.Values.Where(member => !member.Addresses.SequenceEqual(saved.Members[member.Id].Addresses));
        return string.Join(", ", moved.Select(member => $"server.{member.Id}={member}")) is { Length: > 0 } lines ? lines : null;
    }

    /// <summary>The configuration of a running server that was given another line.</summary>
    public static ServerConfig WithLine(ServerConfig config, Member self)
    {
        config = config with { Quorum = config.Quorum with { OwnLine = self } };
        if (self is { ClientPort: null, SecureClient: not null })
            config = config with { Listen = config.Listen with { Port = null } };
        if (self.ClientPort is { } port && KeyKinds.TryReadAddress(self.ClientHost ?? "0.0.0.0", out var address))
            config = config with { Listen = config.Listen with { Address = address, Port = port } };
        return self.SecureClient is { } secure && KeyKinds.TryReadAddress(secure.Host ?? "0.0.0.0", out address)
            ? config with { Tls = config.Tls with { Address = address, Port = secure.Port } }
            : config;
    }

    private static bool TryNumber(string key, out long number)
    {
        var digits = key.AsSpan(key.IndexOf('.', StringComparison.Ordinal) + 1);
        return long.TryParse(digits, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);
    }
}
