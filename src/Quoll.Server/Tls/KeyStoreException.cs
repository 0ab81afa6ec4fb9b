namespace Quoll.Server.Tls;

/// <summary>A store can't be used. The message names the file, the key of the configuration, and the reason.</summary>
internal sealed class KeyStoreException(string message) : Exception(message);
