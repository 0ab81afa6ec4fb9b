using System.IO.Pipelines;
using System.Net.Security;
using Microsoft.AspNetCore.Connections;
using Quoll.Server.Tls;

namespace Quoll.Tests.Server.Tls;

public sealed class SecureConnectionTests
{
    [Theory]
    [InlineData(0xff)]
    [InlineData(0x80)]
    public async Task A_connection_whose_flush_has_failed_within_a_frame_is_closed_without_an_error(byte content)
    {
        var (toServer, toClient, maker) = (new Pipe(), new Pipe(), new CertificateMaker(DateTimeOffset.UtcNow));
        var certificate = maker.Issue(maker.Authority("ca"), "zk1");
        var plain = new DefaultConnectionContext { Transport = new Duplex(toServer.Reader, toClient.Writer) };
        await using var server = new TlsStream(new TransportStream(plain.Transport));
        await using var client = new SslStream(
            new TransportStream(new Duplex(toClient.Reader, toServer.Writer)), false,
            (_, shown, _, _) => certificate.Equals(shown));
        await Task.WhenAll(server.AuthenticateAsServerAsync(certificate), client.AuthenticateAsClientAsync("zk1"));
        var connection = new SecureConnection(plain, server);
        connection.EndRecordsWithFrames();
        await toClient.Reader.CompleteAsync();
        var frame = new Bytes().Buffer([.. Enumerable.Repeat(content, TlsStream.MaxRecord + 100)]).ToArray();
        await Assert.ThrowsAsync<IOException>(() => connection.Output.WriteAsync(frame).AsTask());

        Assert.Null(await Record.ExceptionAsync(() => connection.DisposeAsync().AsTask()));
    }
}
