namespace Quoll.Server.Tls;

/// <summary>The content of a key store or trust store, with the words for its errors.</summary>
/// <param name="name">Begins the names of its keys in the configuration: <c>ssl.keyStore</c></param>
/// <param name="path">The file, or a text that names several.</param>
/// <param name="content">All bytes.</param>
/// <param name="password">Empty if there is none.</param>
internal sealed class StoreFile(string name, string path, byte[] content, string password)
{
    public byte[] Content { get; } = content;

    public string Password { get; } = password;

    /// <summary>The keys of the configuration that set the password, for messages.</summary>
    public string PasswordKeys => $"{name}.password or {name}.passwordPath";

    public KeyStoreException Fault(string reason) => new(Describe(reason));

    /// <summary>Returns a message that begins with the key of the configuration, and the file.</summary>
    public string Describe(string what) => $"{name}.location: {path}: {what}";
}
