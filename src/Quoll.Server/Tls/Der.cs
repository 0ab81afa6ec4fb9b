using System.Formats.Asn1;

namespace Quoll.Server.Tls;

/// <summary>Reads the ASN.1 structures that revocation lists and OCSP responses share.</summary>
internal static class Der
{
    public static AsnReader Sequence(ReadOnlyMemory<byte> bytes) => new AsnReader(bytes, AsnEncodingRules.BER).ReadSequence();

    public static Asn1Tag Field(int number) => new(TagClass.ContextSpecific, number);

    public static bool IsNext(AsnReader reader, Asn1Tag tag) => reader.HasData && reader.PeekTag().HasSameClassAndValue(tag);

    /// <summary>Returns the content of the field with this number; null if another field is next.</summary>
    public static AsnReader? Optional(AsnReader reader, int number) =>
        IsNext(reader, Field(number)) ? reader.ReadSequence(Field(number)) : null;

    /// <summary>Returns null if no time is next.</summary>
    public static DateTimeOffset? Time(AsnReader reader)
    {
        if (IsNext(reader, Asn1Tag.UtcTime))
            return reader.ReadUtcTime();
        return IsNext(reader, Asn1Tag.GeneralizedTime) ? reader.ReadGeneralizedTime() : null;
    }

    public static IEnumerable<(string Name, bool IsCritical, byte[] Value)> Extensions(AsnReader? list)
    {
        while (list is { HasData: true })
        {
            var extension = list.ReadSequence();
            var name = extension.ReadObjectIdentifier();
            yield return (name, IsNext(extension, Asn1Tag.Boolean) && extension.ReadBoolean(), extension.ReadOctetString());
        }
    }
}
