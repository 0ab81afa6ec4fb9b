using Quoll.Server.Config;
using Quoll.Server.Tls;
using Quoll.Testing;

namespace Quoll.Tests.Server.Tls;

/// <summary>A directory for stores, a clock, an authority, and a server's certificate.</summary>
public abstract class StoreScratch : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("quoll-stores-").FullName;
    private CertificateMaker? _maker;

    private protected TestClock Clock { get; init; } = new();

    private protected CertificateMaker Maker => _maker ??= new CertificateMaker(Clock.GetUtcNow());

    public virtual void Dispose()
    {
        Directory.Delete(_directory, recursive: true);
        GC.SuppressFinalize(this);
    }

    private protected string PathOf(string name) => Path.Combine(_directory, name);

    /// <summary>Writes a file that looks as if it were complete since a while.</summary>
    private protected string Write(string name, string content) => Write(name, System.Text.Encoding.UTF8.GetBytes(content));

    private protected string Write(string name, byte[] content)
    {
        var path = PathOf(name);
        File.WriteAllBytes(path, content);
        File.SetLastWriteTimeUtc(path, Clock.GetUtcNow().UtcDateTime.AddMinutes(-1));
        return path;
    }

    private protected string WriteConfig(string text) => Write("zoo.cfg", Portability.EscapePaths(text, _directory));

    private protected TlsStores Open(StoreSettings settings) => new(settings, Clock);

    /// <summary>Returns the error with which a key store is refused, without the part that names the file.</summary>
    private protected string RefusalOfKey(string name, string password = "") =>
        Refusal("ssl.keyStore.location", name, new StoreSettings("ssl.") { KeyPath = PathOf(name), KeyPassword = password });

    /// <inheritdoc cref="RefusalOfKey"/>
    private protected string RefusalOfTrust(string name, string password = "") =>
        Refusal("ssl.trustStore.location", name, new StoreSettings("ssl.") { TrustPath = PathOf(name), TrustPassword = password });

    private string Refusal(string key, string name, StoreSettings settings)
    {
        var message = Assert.Throws<KeyStoreException>(() => Open(settings)).Message;
        var start = $"{key}: {PathOf(name)}";
        Assert.StartsWith(start, message, StringComparison.Ordinal);
        return message[start.Length..].TrimStart(':', ' ');
    }
}
