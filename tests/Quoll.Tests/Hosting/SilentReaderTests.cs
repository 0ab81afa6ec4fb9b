using static Quoll.Tests.Hosting.ScheduledServer;

namespace Quoll.Tests.Hosting;

/// <summary>A client sends nothing, but its socket takes bytes. Its session has a timeout of 10 s.</summary>
public sealed class SilentReaderTests
{
    private const int Recursive = 1;
    private readonly ScheduledServer _server = new(new Quoll.Core.MemoryLimits());
    private readonly Socket _writer;
    private readonly Socket _reader;

    public SilentReaderTests()
    {
        (_writer, _reader) = (_server.Connect(), _server.Connect());
        _writer.Do(Ask.Create("/large", new byte[900_000]));
        _reader.Do(Ask.AddWatch("/", Recursive));
    }

    private bool Lives => _server.Peer.HasSession(_reader.Client!.SessionId);

    [Theory]
    [InlineData(100, false)]
    [InlineData(100, true)]
    [InlineData(int.MaxValue, false)]
    public void Events_do_not_keep_the_session(int bytesPerSecond, bool followsReply)
    {
        if (followsReply)
            _reader.Send(Ask.Ping);

        ReadFor(9, bytesPerSecond);
        Assert.True(Lives);
        ReadFor(6, bytesPerSecond);
        Assert.False(Lives);
    }

    [Fact]
    public void One_reply_that_is_read_over_three_timeouts_keeps_the_session_until_the_client_freezes()
    {
        _reader.Send(Ask.GetData("/large"));

        ReadFor(30, 20_000);
        Assert.True(Lives);
        _server.Pass(14_000);
        Assert.False(Lives);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void A_client_keeps_its_session_while_it_reads_the_events_in_front_of_its_request(int halfMegabytes)
    {
        var path = "/" + new string('n', 1_000);
        _writer.Do(Ask.Create(path));
        for (var i = 0; i < halfMegabytes; i++)
            _writer.Do(Ask.Multi([.. Enumerable.Repeat(Ask.SetData(path, ""), 500)]));
        _reader.Send(Ask.Exists("/"));

        ReadFor(30, 10_000);

        Assert.True(Lives);
    }

    private void ReadFor(int seconds, int bytesPerSecond)
    {
        for (var second = 0; second < seconds; second++)
        {
            _writer.Do(Ask.Multi([.. Enumerable.Repeat(Ask.SetData("/", ""), 25)]));
            _reader.Read(bytesPerSecond);
            _server.Pass(1_000);
        }
    }
}
