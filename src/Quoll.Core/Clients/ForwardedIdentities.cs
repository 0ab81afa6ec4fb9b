using Quoll.Core.Access;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Clients;

/// <summary>The identities of a client as another server has sent them, and their encoding.</summary>
internal sealed record ForwardedIdentities(byte[] Encoded, ProvedIdentity[] List)
{
    public static ForwardedIdentities Read(JuteVector<Id> said)
    {
        var list = new ProvedIdentity[said.Count];
        var count = 0;
        foreach (var id in said)
            list[count++] = new ProvedIdentity(id.Scheme.ToString(), id.Name.ToString());
        return new ForwardedIdentities(said.Encoded.ToArray(), list);
    }

    public bool WereReadFrom(JuteVector<Id> said) => said.Encoded.SequenceEqual(Encoded);
}
