using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;
using CreateRequest = Quoll.Client.Requests.CreateRequest;
using DeleteRequest = Quoll.Client.Requests.DeleteRequest;

namespace Quoll.Tests.Client;

/// <summary>What a client sends while it reads the ACL of a parent, and what becomes of waiting requests.</summary>
public sealed class ParentAclMachineTests
{
    private static readonly OpCode[] FirstRound = [OpCode.Sync, OpCode.GetAcl, OpCode.GetAcl];
    private readonly List<RequestHeader> _unanswered = [];
    private MachineDriver _driver = Connect(options => options with { Tls = () => new() });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void With_a_default_ACL_a_create_is_one_request(bool hasLogin)
    {
        _driver = Connect(own => own with { Tls = hasLogin ? () => new() : null, DefaultAcl = AclEntry.Open });

        Create("/app/a");

        Assert.Equal([OpCode.Create2], Sent());
    }

    [Fact]
    public void Without_a_login_only_the_first_of_many_creates_reads_an_open_parent()
    {
        ConnectWithoutLogin();

        for (var number = 0; number < 10_000; number++)
        {
            Create($"/app/{number}");
            Assert.Equal([OpCode.Create2], Sent());
            Confirm();
        }

        Create("/app/9999/child");
        Assert.Equal([OpCode.Create2], Sent());
    }

    [Fact]
    public void Without_a_login_pipelined_pairs_of_a_parent_and_its_child_do_not_wait_in_turn()
    {
        ConnectWithoutLogin();
        foreach (var number in Enumerable.Range(0, 20))
            _ = (Create($"/app/{number}"), Create($"/app/{number}/child"));
        Assert.Equal([OpCode.Create2, OpCode.Sync, OpCode.GetAcl], Sent());
        Confirm();
        Assert.Equal([OpCode.Create2, OpCode.Create2, OpCode.Sync], Sent().Take(3));

        // The reads find /app/1 and /app. The other parents do not exist yet.
        foreach (var (index, header) in _unanswered.Index())
            Answer(header, index < 5 ? ErrorCode.Ok : ErrorCode.NoNode);

        Assert.Equal(Enumerable.Repeat(OpCode.Create2, 37), Sent());
    }

    [Fact]
    public void A_parent_in_use_is_read_again_without_a_wait_and_an_unused_one_is_forgotten()
    {
        ConnectWithoutLogin();

        _driver.Suspend(11);
        Create("/app/a");
        Assert.Equal([OpCode.GetAcl, OpCode.Create2], Sent());
        AnswerReads();
        _driver.Suspend(61);
        Create("/app/b");

        Assert.Equal([OpCode.Sync, OpCode.GetAcl], Sent());
    }

    [Fact]
    public void The_ACL_from_a_read_only_server_is_not_remembered()
    {
        _driver = Connect(options => options);
        Create("/app/a");
        Sent();
        foreach (var (index, header) in _unanswered.Index())
            Answer(header, index == 0 ? ErrorCode.NotReadOnly : ErrorCode.Ok);

        Create("/app/b");

        Assert.Equal([OpCode.Create2, OpCode.Sync, OpCode.GetAcl], Sent());
    }

    [Fact]
    public void The_reads_of_parents_do_not_count_as_pending_requests()
    {
        _driver = Connect(options => options with { MaxPendingRequests = 2 });

        Request[] creates = [Create("/app/a"), Create("/app/b")];

        Assert.DoesNotContain(creates, create => create.IsDone);
    }

    [Fact]
    public void Later_requests_wait_and_those_of_one_round_share_its_reads()
    {
        Create("/app/a");
        _driver.Submit(new GetRequest("", "/app/a"));
        Create("/app/b");
        _driver.Submit(new DeleteRequest("", "/app/a", -1));
        Create("/app/c");

        Assert.Equal(FirstRound, Sent());
        AnswerReads();
        Assert.Equal([OpCode.Create2, OpCode.GetData, OpCode.Sync, OpCode.GetAcl], Sent());
        AnswerReads();
        Assert.Equal([OpCode.Create2, OpCode.Delete, OpCode.Create2], Sent());
    }

    [Fact]
    public async Task A_create_that_is_cancelled_meanwhile_is_not_sent_and_holds_nothing_up()
    {
        var create = Create("/app/a");
        _driver.Submit(new GetRequest("", "/app/a"));
        Assert.Equal(FirstRound, Sent());

        _driver.Step(machine => machine.Cancel(create, new CancellationToken(true))).Run();
        AnswerReads();

        var error = await Assert.ThrowsAsync<RequestCanceledException>(() => create.Task.AsTask());
        Assert.Equal(RequestOutcome.NotSent, error.Outcome);
        Assert.Equal([OpCode.GetData], Sent());
    }

    [Fact]
    public async Task The_request_timeout_includes_the_read()
    {
        _driver = Connect(options => options with { Tls = () => new(), RequestTimeout = TimeSpan.FromSeconds(1) });
        var create = Create("/app/a");

        _driver.Pass(1.1).Run();

        var error = await Assert.ThrowsAsync<RequestTimeoutException>(() => create.Task.AsTask());
        Assert.Equal(RequestOutcome.NotSent, error.Outcome);
    }

    [Fact]
    public void The_next_connection_reads_again_and_then_sends_the_create()
    {
        Create("/app/a");

        _driver.Lose().Connect();

        Assert.Equal(FirstRound, Sent());
        AnswerReads();
        Assert.Equal([OpCode.Create2], Sent());
    }

    [Fact]
    public async Task A_create_does_not_overtake_a_change_that_was_lost_with_the_connection()
    {
        _driver.Submit(new DeleteRequest("", "/other", -1));
        var create = Create("/app/a");

        _driver.Lose().Connect().Run();

        var error = await Assert.ThrowsAsync<ConnectionLossException>(() => create.Task.AsTask());
        Assert.Equal(RequestOutcome.NotSent, error.Outcome);
        Assert.Empty(Sent());
    }

    [Fact]
    public async Task A_read_that_fails_fails_the_create()
    {
        var create = Create("/app/a");
        Assert.Equal(FirstRound, Sent());

        _unanswered.ForEach(read => _driver.Answer(read.Xid, 1, ErrorCode.ThrottledOp).Run());

        var error = await Assert.ThrowsAsync<ZooKeeperException>(() => create.Task.AsTask());
        Assert.Equal(ErrorCode.ThrottledOp, error.Error);
        Assert.Empty(Sent());
    }

    private static MachineDriver Connect(Func<ZooKeeperClientOptions, ZooKeeperClientOptions> adjust) =>
        new MachineDriver(adjust).Connect();

    // The client then knows that /app is open.
    private void ConnectWithoutLogin()
    {
        _driver = Connect(options => options);
        Create("/app/first");
        Assert.Equal(FirstRound, Sent());
        AnswerReads();
        Assert.Equal([OpCode.Create2], Sent());
        Confirm();
    }

    private void Confirm() => _unanswered.ForEach(header => Answer(header, ErrorCode.Ok));

    private void Answer(RequestHeader header, ErrorCode error) => _driver.Answer(header.Xid, 1, error, (ref writer) =>
    {
        if ((OpCode)header.Type == OpCode.Create2)
            writer.Write(new Create2Response("/"u8, default));
        else
            writer.Write(new GetAclResponse(new JuteVector<Acl>(1, AclEntry.EncodedOpen), default));
    });

    private CreateRequest Create(string path) => _driver.Submit(new CreateRequest("", path, default, default));

    private List<OpCode> Sent()
    {
        _unanswered.Clear();
        while (_driver.Sent.Count > 0)
            _unanswered.Add(_driver.Next());
        return _unanswered.ConvertAll(header => (OpCode)header.Type);
    }

    private void AnswerReads() => _unanswered.ForEach(header =>
        Answer(header, (OpCode)header.Type is OpCode.GetAcl or OpCode.Sync ? ErrorCode.Ok : ErrorCode.NoNode));
}
