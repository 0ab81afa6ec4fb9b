using System.Diagnostics;
using Quoll.Interop.Clients;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Shell;

/// <summary>No signal to <c>lock</c> or <c>elect</c> leaves a job running without its lock.</summary>
[Trait("server", "Quoll")]
public sealed class JobSignalTests : IAsyncLifetime
{
    private const string Waiting = "Waiting for the job to end. Further signals are ignored until then.";

    // The job finishes its batch when its input ends.
    private const string Job =
        "exec 7<&0; cat <&7 & trap 'echo stopping' TERM; echo held; until wait; do :; done; exit 3";

    private ServerProcess _server = null!;

    public async ValueTask InitializeAsync() => _server = await ServerProcess.StartAsync(ServerKind.Quoll);

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("lock", "INT")]
    [InlineData("lock", "TERM")]
    [InlineData("lock", "HUP")]
    [InlineData("elect", "QUIT")]
    public async Task A_repeated_signal_leaves_the_job_its_time_to_stop(string command, string signal)
    {
        using var holder = Start(command, "--default-signal");
        await holder.ExpectAsync("held");

        Send(holder, signal);
        await holder.ExpectAsync("stopping");
        Send(holder, signal);
        await holder.ExpectAsync(Waiting);

        Assert.Equal(3, await holder.EndAsync());
        Assert.Equal(["held", "stopping", Waiting], holder.Said);
        await new QuollShell(_server.Address).DoAsync("lock", "/job", "--wait", "0", "--", "true");
    }

    [Fact]
    public async Task Further_signals_add_no_message_and_do_not_prevent_the_release()
    {
        using var holder = Start("lock", "--default-signal");
        await holder.ExpectAsync("held");
        Send(holder, "INT");
        await holder.ExpectAsync("stopping");

        Send(holder, "TERM", "INT", "HUP");
        await holder.ExpectAsync(Waiting);

        // The message confirms only one signal. The handler of another can run after the release, and end the process.
        Assert.Contains(await holder.EndAsync(), (int[])[3, 128 + 15, 128 + 2, 128 + 1]);
        Assert.Equal(["held", "stopping", Waiting], holder.Said);
        await new QuollShell(_server.Address).DoAsync("lock", "/job", "--wait", "0", "--", "true");
    }

    [Theory]
    [InlineData("--ignore-signal=HUP,QUIT", "HUP QUIT")]
    [InlineData("--default-signal", "USR1 USR2 ALRM XCPU PWR")]
    public async Task Ignored_and_incidental_signals_do_not_disturb_the_job(string inherited, string signals)
    {
        using var holder = Start("lock", inherited);
        await holder.ExpectAsync("held");

        Send(holder, signals.Split(' '));

        Assert.Equal(1, (await new QuollShell(_server.Address).RunAsync("lock", "/job", "--wait", "0", "true")).Code);
        Assert.Equal(3, await holder.EndAsync());
        Assert.Equal(["held"], holder.Said);
    }

    [Fact]
    public async Task A_repeated_signal_does_not_end_a_command_that_cannot_write_its_message()
    {
        using var holder = Start("lock", "--default-signal", errors: "/dev/full");
        await holder.ExpectAsync("held");
        Send(holder, "HUP");
        await holder.ExpectAsync("stopping");

        Send(holder, "HUP");

        // The input stays open, so the job is killed.
        Assert.Null(await holder.NextLineAsync("its end"));
        Assert.Equal(128 + 9, await holder.EndAsync());
    }

    [Fact]
    public async Task A_hang_up_ends_the_job_and_then_the_shell()
    {
        using var prompt = ClientProgram.Start("env",
            "--default-signal", ServerCommand.QuollProgram, "shell", "--keep-going", "--server", _server.Address);
        prompt.Send("lock /job -- sh -c 'echo held; exec sleep 600'");
        await prompt.ExpectAsync("held");

        prompt.HangUp();

        Assert.Null(await prompt.NextLineAsync("its end, before that of its input"));
        Assert.Equal(130, await prompt.EndAsync());
    }

    private static void Send(ClientProgram program, params string[] signals) => CommandRun.Of(
        "bash", ["-ec", """for signal; do kill -s "$signal" "$0"; done""", $"{program.Pid}", .. signals]).Success();

    private ClientProgram Start(string command, string inherited, string errors = "&1")
    {
        var line = $"""exec env {inherited} "$0" {command} /job -- sh -c "$1" 2>{errors}""";
        return ClientProgram.Start(new ProcessStartInfo("sh", ["-c", line, ServerCommand.QuollProgram, Job])
        {
            Environment = { ["QUOLL_SERVER"] = _server.Address },
        });
    }
}
