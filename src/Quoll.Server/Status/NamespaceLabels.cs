using Quoll.Core;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Server.Config;

namespace Quoll.Server.Status;

/// <summary>Labels values by top-level znode. Metrics need no login, so they name only what anyone may list.</summary>
internal sealed class NamespaceLabels(Introspection about, ServerConfig config)
{
    /// <summary>The namespaces beyond the limit. No name of a znode has a slash.</summary>
    public const string Other = "/other";

    /// <summary>All namespaces, while their names are not public.</summary>
    public const string Hidden = "/hidden";

    private readonly bool _arePublic =
        !config.Auth.Enforced && !NeedsCertificate(config) && about.MayUse(DataTree.Root, Permissions.Read, []);

    public IEnumerable<(string, SummaryValues)> Reads => Of(about.Tree.Namespaces.Reads);

    public IEnumerable<(string, SummaryValues)> Writes => Of(about.Tree.Namespaces.Writes);

    public IEnumerable<(string, long)> Of(IReadOnlyDictionary<string, long> counts)
    {
        // Between two roles, the tree may lack the root's ACL.
        if (!about.Serves || counts.Count == 0)
            return [];
        return _arePublic ? counts.Select(each => (each.Key, each.Value)) : [(Hidden, counts.Values.Sum())];
    }

    private IEnumerable<(string, SummaryValues)> Of(NamespaceBytes bytes)
    {
        var table = about.Tree.Namespaces;
        var first = _arePublic ? NamespaceTable.Other : NamespaceTable.Retired;
        return
            from slot in Enumerable.Range(first, about.Serves ? table.End - first : 0)
            where bytes[slot].Count > 0
            group bytes[slot] by _arePublic ? table.NameOf(slot) ?? Other : Hidden into all
            select (all.Key, new SummaryValues(
                all.Sum(one => one.Count), all.Sum(one => one.Sum), all.Min(one => one.Min), all.Max(one => one.Max)));
    }

    // A reader of the metrics may be unable to reach a plain port that listens on one address only.
    private static bool NeedsCertificate(ServerConfig config)
    {
        var address = $"{config.Listen.Address}";
        var isOpen = config.Listen.Port is not null && address is "" or "0.0.0.0" or "::";
        return !isOpen && config.Tls is { Port: not null, Clients.Demand: CertificateDemand.Need };
    }
}
