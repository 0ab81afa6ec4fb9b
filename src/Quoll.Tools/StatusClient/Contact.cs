namespace Quoll.Tools.StatusClient;

/// <summary>How a question to a server has ended. From <see cref="Late"/> on, a program runs at that address.</summary>
internal enum Contact
{
    /// <summary>The name does not resolve, or the connection was refused. Or the server has no known address.</summary>
    Refused,

    /// <summary>The machine has not accepted the connection in time.</summary>
    Unreached,

    /// <summary>The connection broke, as at a server that stops, or at a proxy without a server.</summary>
    Reset,

    /// <summary>The connection was accepted, but no whole answer came in time.</summary>
    Late,

    /// <summary>The caller does not trust the server's certificate, or the port does not speak TLS.</summary>
    Distrusted,

    /// <summary>The server has refused the caller's certificate, or its versions and ciphers of TLS.</summary>
    Rejected,

    /// <summary>The server closed the connection without an answer, as a TLS port does to a plaintext client.</summary>
    Closed,
    Answered,
}
