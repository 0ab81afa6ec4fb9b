using Quoll.Cli.Members;
using Quoll.Client;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Tests.Cli;

/// <summary>How <c>replace</c> follows the restart of the server <c>a</c>, while <c>b</c> must go on running.</summary>
public sealed class RestartWatchTests
{
    private readonly RestartWatch _watch = new("a");

    [Fact]
    public void The_restart_is_done_when_the_server_serves_again_with_what_is_new()
    {
        Assert.Null(See(a: "follower"));
        Assert.False(_watch.HasStopped);
        Assert.Null(See(a: null));
        Assert.True(_watch.HasStopped);
        Assert.Null(See(a: "This ZooKeeper instance is not currently serving requests"));
        Assert.False(_watch.IsDone);
        Assert.Null(See(a: "follower", isNew: true));
        Assert.True(_watch.IsDone);
    }

    [Fact]
    public void A_quick_restart_is_done_although_nobody_saw_the_server_stop()
    {
        Assert.Null(See(a: "follower", isNew: true));
        Assert.True(_watch.IsDone);
    }

    [Fact]
    public void A_server_that_runs_again_as_before_is_unexpected()
    {
        Assert.Null(See(a: null));
        Assert.Equal("a is back, but still with its old binary or configuration", See(a: "follower"));
    }

    [Fact]
    public void A_server_that_could_not_be_asked_is_neither_done_nor_as_before()
    {
        Assert.Null(See(a: null));
        Assert.Null(See(a: "follower", isNew: null));
        Assert.False(_watch.IsDone);
    }

    [Fact]
    public async Task A_server_may_stay_stopped_for_longer_than_a_request_waits()
    {
        await using var client = new ZooKeeperClient(new ZooKeeperClientOptions
        {
            ConnectionString = "127.0.0.1:2181",
            RequestTimeout = TimeSpan.FromMilliseconds(50),
            Connect = (_, _, _) => ValueTask.FromException<Stream>(new IOException("the server is stopped")),
        });
        var member = MemberExchange.MemberOf("server.1=zk1:2888:3888;2181");

        Assert.Null(await MachineExchange.HasAsync(client, member, TestContext.Current.CancellationToken));
    }

    [Fact]
    public void Another_server_may_miss_some_answers_but_not_five_in_a_row()
    {
        for (var i = 0; i < 4; i++)
            Assert.Null(See(a: null, b: null));
        Assert.Null(See(a: null));
        for (var i = 0; i < 4; i++)
            Assert.Null(See(a: null, b: null));
        Assert.Equal("another server, b, is down: refused", See(a: null, b: null));
    }

    [Fact]
    public void A_late_answer_is_not_taken_for_a_restart()
    {
        Assert.Null(_watch.OnAnswers([new("a", Contact.Late), Server("b", "leader")], isNew: null));

        Assert.Null(See(a: "follower"));
        Assert.False(_watch.HasStopped);
    }

    private string? See(string? a, string? b = "leader", bool? isNew = false) =>
        _watch.OnAnswers([Server("a", a), Server("b", b)], isNew);

    private static SurveyedServer Server(string name, string? mode) => mode is null
        ? new SurveyedServer(name, Contact.Refused, "refused")
        : SurveyedServer.Parse(name, mode.Contains(' ', StringComparison.Ordinal) ? mode : $"Mode: {mode}");
}
