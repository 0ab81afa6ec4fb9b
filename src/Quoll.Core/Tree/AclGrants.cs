using Quoll.Protocol;

namespace Quoll.Core.Tree;

/// <summary>The permissions of an ACL by name, so that a check takes the same time for any number of entries.</summary>
internal sealed class AclGrants
{
    private const string Ip = "ip";
    private readonly Dictionary<(string? Scheme, string? Name), Permissions> _byName = [];
    private readonly List<int> _prefixLengths = [];

    public AclGrants(AclRow[] entries)
    {
        foreach (var (permissions, scheme, name) in entries)
        {
            var key = (scheme, scheme == Ip ? AddNetwork(name) : name);
            _byName[key] = _byName.GetValueOrDefault(key) | permissions;
            ToSomeSaslUser |= scheme == "sasl" ? permissions : 0;
        }

        ToAnyone = To("world", "anyone");
    }

    public Permissions ToAnyone { get; }

    public Permissions ToSomeSaslUser { get; }

    public Permissions To(string scheme, string? name) => name is null ? 0 : _byName.GetValueOrDefault((scheme, name));

    /// <summary>The permissions of all networks that include an address.</summary>
    public Permissions ToAddress(string address)
    {
        if (_prefixLengths.Count == 0 || IpAddressText.Parse(address) is not { } bytes)
            return 0;
        Permissions granted = 0;
        foreach (var bits in _prefixLengths)
            granted |= To(Ip, IpAddressText.NetworkOf(bytes, bits));
        return granted;
    }

    // Files of other servers may have an invalid entry. It grants nothing.
    private string? AddNetwork(string? expression)
    {
        if (expression is null || !IpAddressText.TrySplit(expression, out var address, out var bits))
            return null;
        if (!_prefixLengths.Contains(bits))
            _prefixLengths.Add(bits);
        return IpAddressText.NetworkOf(address, bits);
    }
}
