using System.Text;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Faults;

/// <summary>Invalid frames: the server closes the connection that sent them, and nothing else happens.</summary>
public sealed class BadFrameTests
{
    private const int MaxFrameSize = 0xfffff;

    /// <summary>Text in the place of a length, and invalid lengths.</summary>
    private static readonly (string What, byte[] Bytes)[] NoFrames =
    [
        ("a length of -1", [0xff, 0xff, 0xff, 0xff]),
        ("the least length", [0x80, 0, 0, 0]),
        ("the greatest length", [0x7f, 0xff, 0xff, 0xff]),
        ("a length one too great", [0x00, 0x10, 0x00, 0x00]),
        ("an empty frame", [0, 0, 0, 0]),
        ("a question of HTTP", Encoding.ASCII.GetBytes("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")),
        ("a hello of TLS", ClientHello()),
        ("noise", Noise()),
    ];

    [Theory, EachTransport(WithApache = true)]
    public async Task An_invalid_frame_closes_a_connection_without_a_session(Transport transport)
    {
        await using var server = await transport.StartAsync();
        using var witness = await Witness.OpenAsync(server);
        foreach (var (what, bytes) in NoFrames)
        {
            using var client = await RawClient.DialAsync(server.Port);
            await client.SendInVainAsync(bytes);
            Assert.True(await client.ReadToEndAsync() == 0, $"{what} was answered");
            await witness.CheckAsync();
        }
    }

    [Theory, EachTransport(WithApache = true)]
    public async Task An_invalid_frame_right_behind_a_read_closes_only_its_own_connection(Transport transport)
    {
        await using var server = await transport.StartAsync();
        using var witness = await Witness.OpenAsync(server);
        foreach (var (_, bytes) in NoFrames)
        {
            using var client = await RawClient.OpenAsync(server.Port);
            var read = client.Frame(Ask.Exists("/"));
            await client.SendInVainAsync(new Bytes().Raw(read).Raw(bytes).ToArray());
            await client.ReadToEndAsync();
            await witness.CheckAsync();
        }
    }

    [Theory, EachTransport(WithApache = true)]
    public async Task An_invalid_frame_closes_the_connection_and_leaves_its_session_alive(Transport transport)
    {
        await using var server = await transport.StartAsync();
        using var witness = await Witness.OpenAsync(server);
        var client = await RawClient.OpenAsync(server.Port);
        Assert.Equal(ErrorCode.Ok, (await client.CreateAsync("/mine", [], flags: 1)).Error);
        foreach (var (what, bytes) in NoFrames.Append(("a four-letter word", "ruok"u8.ToArray())))
        {
            await client.SendInVainAsync(bytes);
            Assert.True(await client.ReadToEndAsync() == 0, $"{what} was answered");
            var next = await RawClient.OpenAsync(server.Port, resumes: client);
            client.Dispose();
            Assert.True(next.SessionId == client.SessionId, $"{what} ended the session");
            client = next;
            Assert.True(await client.ExistsAsync("/mine"));
            await witness.CheckAsync();
        }

        await client.EndSessionAsync();
    }

    [Theory, EachTransport(WithApache = true)]
    public async Task A_truncated_connect_request_opens_no_session(Transport transport)
    {
        await using var server = await transport.StartAsync();
        using var witness = await Witness.OpenAsync(server);
        var whole = Ask.Connect().ToFrame();

        // The last byte is the read-only flag, which old clients do not send.
        for (var length = 0; length < whole.Length - 1; length++)
        {
            // First with the length of the whole request, and an early end of the stream; then with the length of the truncated one.
            using var broken = await RawClient.DialAsync(server.Port);
            await broken.SendAsync(whole.AsMemory(0, length));
            broken.FinishSending();
            Assert.Equal(0, await broken.ReadToEndAsync());

            using var shorter = await RawClient.DialAsync(server.Port);
            await shorter.SendInVainAsync(Frame(whole.AsSpan(4, Math.Max(0, length - 4))));
            Assert.Equal(0, await shorter.ReadToEndAsync());
        }

        await witness.CheckAsync();
    }

    [Theory, EachTransport(WithApache = true)]
    public async Task A_truncated_request_is_not_executed(Transport transport)
    {
        await using var server = await transport.StartAsync();
        using var witness = await Witness.OpenAsync(server);
        using var first = await RawClient.OpenAsync(server.Port);
        var whole = first.Frame(Ask.Create("/never", [1, 2, 3]));
        for (var length = 1; length < whole.Length; length++)
        {
            using var client = await RawClient.OpenAsync(server.Port);
            await client.SendAsync(whole.AsMemory(0, length));
            client.FinishSending();
            Assert.Equal(0, await client.ReadToEndAsync());
        }

        Assert.False(await first.ExistsAsync("/never"));
        await witness.CheckAsync();
    }

    [Theory, EachTransport(WithApache = true)]
    public async Task A_frame_of_the_greatest_length_is_accepted_and_one_byte_more_is_not(Transport transport)
    {
        await using var server = await transport.StartAsync();
        using var witness = await Witness.OpenAsync(server);
        using var client = await RawClient.OpenAsync(server.Port);
        var around = client.Frame(Ask.Create("/large")).Length - 4;

        Assert.Equal(ErrorCode.Ok, (await client.CreateAsync("/large", new byte[MaxFrameSize - around])).Error);
        Assert.Equal(MaxFrameSize - around, (await client.GetAsync("/large")).Body.Length - 4 - 68);

        var tooLarge = new byte[MaxFrameSize - around + 1];
        await client.SendInVainAsync(client.Frame(Ask.Create("/larga", tooLarge)));
        Assert.Equal(0, await client.ReadToEndAsync());
        Assert.Null(await witness.Session.GetAsync("/larga"));
        await witness.CheckAsync();
    }

    [Theory, EachTransport]
    public async Task The_log_and_a_metric_name_the_reason_for_each_closed_connection(Transport transport)
    {
        var port = LoopbackPorts.Free();
        await using var server = await transport.StartAsync(
            "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
            $"metricsProvider.httpPort={port}", "metricsProvider.httpHost=127.0.0.1");
        using var http = new HttpClient();
        (byte[] Request, string Label, string Message)[] faults =
        [
            (new Bytes().Int(1).Int(77).ToFrame(), "unknown_operation",
                "it sent a request with the unsupported opcode 77"),
            (Frame([0]), "malformed_request", "it sent a truncated or malformed request"),
            ([0, 0x20, 0, 0], "request_too_long", "its request has 2097152 bytes"),
        ];
        foreach (var (request, label, message) in faults)
        {
            using var client = await RawClient.OpenAsync(server.Port);
            await client.SendInVainAsync(request);

            await server.UntilSaidAsync($"session 0x{client.SessionId:x}: {message}");
            var metrics = await http.GetStringAsync(
                new Uri($"http://127.0.0.1:{port}/metrics"), TestContext.Current.CancellationToken);
            Assert.Matches($"(?m)^quoll_connections_closed_total{{key=\"{label}\",?}} 1(\\.0)?$", metrics);
        }
    }

    private static byte[] Frame(ReadOnlySpan<byte> payload) => new Bytes().Raw(payload).ToFrame();

    // A record of type 22 (handshake), version 3.1, without valid content.
    private static byte[] ClientHello() => [0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3, .. new byte[500]];

    private static byte[] Noise()
    {
        var bytes = new byte[4096];
        new Random(20260711).NextBytes(bytes);
        bytes[0] |= 0x40;   // as a length, too great
        return bytes;
    }
}
