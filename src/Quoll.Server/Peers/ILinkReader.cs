namespace Quoll.Server.Peers;

/// <summary>
/// Receives the bytes of a <see cref="PeerLink"/>. After each <see cref="PeerLink.Offer"/>, it waits until the loop has
/// taken them. Meanwhile TCP slows the other server down.
/// </summary>
internal interface ILinkReader
{
    /// <summary>Reads until the connection ends, or until <see cref="Stop"/>.</summary>
    Task RunAsync();

    /// <summary>On the loop: the offered bytes have been copied.</summary>
    void Resume();

    /// <summary>On the loop: ends the reading, as soon as the loop has taken any offered bytes.</summary>
    void Stop();
}
