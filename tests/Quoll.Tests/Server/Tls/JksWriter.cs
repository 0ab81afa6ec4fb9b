using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Quoll.Tests.Server.Tls;

/// <summary>Writes trust stores in Java's own format.</summary>
internal static class JksWriter
{
    public static byte[] Trust(string password, params X509Certificate2[] certificates)
    {
        var store = new Bytes().Raw([0xfe, 0xed, 0xfe, 0xed]).Int(2).Int(certificates.Length);
        foreach (var certificate in certificates)
            store.Int(2).Raw(Text("alias")).Long(0).Raw(Text("X.509")).Buffer(certificate.RawData);
        var bytes = store.ToArray();

#pragma warning disable CA5350 // The format demands SHA-1.
        return [.. bytes, .. SHA1.HashData([.. Encoding.BigEndianUnicode.GetBytes(password), .. "Mighty Aphrodite"u8, .. bytes])];
#pragma warning restore CA5350
    }

    private static byte[] Text(string text) => [0, (byte)text.Length, .. Encoding.ASCII.GetBytes(text)];
}
