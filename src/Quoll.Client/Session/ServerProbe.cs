using System.Text;
using Quoll.Protocol;

namespace Quoll.Client.Session;

/// <summary>Sends a four-letter word to a server, on a connection of its own.</summary>
internal static class ServerProbe
{
    /// <summary>Returns why the exchange failed, or null if it succeeded within the limit.</summary>
    public static async Task<string?> SendAsync(
        SessionHost host, ServerAddress server, string word, TimeSpan limit,
        Func<Stream, CancellationToken, Task> readAnswer)
    {
        using var timeout = new CancellationTokenSource(limit, host.Options.TimeProvider);
        try
        {
            var stream = await ServerDialer.DialAsync(host.Options, server, timeout.Token).ConfigureAwait(false);
            await using var _ = stream.ConfigureAwait(false);
            await stream.WriteAsync(Encoding.ASCII.GetBytes(word), timeout.Token).ConfigureAwait(false);
            await readAnswer(stream, timeout.Token).ConfigureAwait(false);
            return null;
        }
#pragma warning disable CA1031 // DNS, sockets, TLS or the program's own code may fail.
        catch (Exception e)
#pragma warning restore CA1031
        {
            var isLate = timeout.IsCancellationRequested && e is not UnfinishedLookupException;
            return isLate ? "the server did not answer in time" : e.Message;
        }
    }
}

/// <summary>Asks a server whether it has a quorum (<c>isro</c>), while the client's server has none.</summary>
internal sealed class ReadWriteProbe(SessionHost host, ServerAddress server) : IThreadPoolWorkItem
{
    // A failure needs no handling: the client asks the next server later.
    public void Execute() => _ = ServerProbe.SendAsync(host, server, "isro", host.Options.ConnectTimeout, ReadAsync);

    private async Task ReadAsync(Stream stream, CancellationToken cancellationToken)
    {
        var answer = new byte[2];
        await stream.ReadExactlyAsync(answer, cancellationToken).ConfigureAwait(false);
        if (answer.AsSpan().SequenceEqual("rw"u8))
            host.OnReadWriteServer(server);
    }
}
