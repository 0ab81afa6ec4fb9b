using Quoll.Interop.Servers;
using Quoll.Protocol;
using Quoll.Simulator.Checks;
using Quoll.Simulator.Clients;
using Xunit.Sdk;

namespace Quoll.Interop.Crash;

/// <summary>The check of a load's history fails when it should, and copes with a long history.</summary>
[Trait("server", "Quoll")]
public sealed class LoadHistoryTests
{
    private const string Counter = "/counter";
    private readonly LoadHistory _history = new();

    // A request that bypasses the ledger looks as if the server had lost or invented a write.
    [Theory]
    [InlineData(OpCode.Delete, Loader.Shared)]
    [InlineData(OpCode.SetData, Loader.Shared)]
    [InlineData(OpCode.Create, $"{Loader.Singles}/invented")]
    [InlineData(OpCode.Create, $"{Loader.Sequential}/n-9999999999")]
    public async Task The_audit_finds_a_lost_or_invented_write(OpCode change, string path)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        var ledger = new Ledger();
        await CrashLoad.PrepareAsync(server, ledger, loaders: 1);
        using var session = await RawSession.OpenAsync(server.EndPoint);
        await CrashAudit.RunAsync(server.EndPoint, session, ledger);

        await session.AskAsync(change switch
        {
            OpCode.Delete => Ask.Delete(path),
            OpCode.SetData => Ask.SetData(path, "1"),
            _ => Ask.Create(path),
        });

        var e = await Assert.ThrowsAsync<FailException>(() => CrashAudit.RunAsync(server.EndPoint, session, ledger));
        Assert.Contains($"no linear order of the operations on {path} ", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_write_without_a_reply_may_appear_late_but_must_not_disappear_again()
    {
        _history.End(_history.Begin(new Operation(OpCode.Create, Counter) { Value = "0" }));
        Increment(0);

        await ReadAsync(0);
        await ReadAsync(1);
        await Assert.ThrowsAsync<FailException>(() => ReadAsync(0));
    }

    [Fact]
    public async Task A_long_history_with_lost_replies_is_decided()
    {
        const int Writes = 50_000;
        _history.End(_history.Begin(new Operation(OpCode.Create, Counter) { Value = "0" }));
        foreach (var versions in Enumerable.Range(0, Writes).Chunk(20))
        {
            // Now and then, a batch gets no replies, and is sent again.
            if (versions[0] % 5000 == 0)
                Array.ForEach(versions, version => Increment(version));
            foreach (var write in Array.ConvertAll(versions, Increment))
                _history.End(write);
        }

        await ReadAsync(Writes);
    }

    private Operation Increment(int version) =>
        _history.Begin(new Operation(OpCode.SetData, Counter) { Value = $"{version + 1}", Version = version });

    private Task ReadAsync(int version) => _history.AssertExplainsAsync(
        () => Task.FromResult(new Dictionary<string, Register> { [Counter] = new(version, $"{version}") }));
}
