using System.Net;
using System.Net.Sockets;

namespace Quoll.Differential.Running;

internal enum Arrival
{
    Frame,
    Closed,
    Silence,
}

/// <summary>Turns a connection's failures into results, so that they can be compared between the servers.</summary>
internal static class Arrivals
{
    public static async Task<RawClient?> TryDialAsync(Endpoint endpoint)
    {
        try
        {
            return await RawClient.DialAsync(new DnsEndPoint(endpoint.Host, endpoint.Port));
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Reads the next frame. An invalid length counts as a close.</summary>
    public static async Task<(Arrival Arrival, byte[] Payload)> NextAsync(this RawClient client, TimeSpan timeout)
    {
        client.WaitTimeout = timeout;
        try
        {
            return await client.ReadFrameAsync() is { } frame ? (Arrival.Frame, frame) : (Arrival.Closed, []);
        }
        catch (Exception e) when (e is TimeoutException or InvalidDataException)
        {
            return (e is TimeoutException ? Arrival.Silence : Arrival.Closed, []);
        }
    }
}
