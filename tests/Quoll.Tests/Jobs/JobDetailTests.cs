using Quoll.Jobs;
using static Quoll.Tests.Jobs.JobScene;

namespace Quoll.Tests.Jobs;

/// <summary>The texts for the end of a run, in the record and in the log.</summary>
public sealed class JobDetailTests
{
    private static readonly IOException Cause = new("Connection refused");

    [Fact]
    public async Task The_innermost_exception_is_named() => Assert.Equal(
        "InvalidOperationException: Could not close the books ---> IOException: Connection refused",
        await DetailOfAsync(
            new InvalidOperationException("Could not close the books", new TimeoutException("No answer", Cause))));

    [Fact]
    public async Task A_cause_is_not_repeated() => Assert.Equal(
        "IOException: No books (Connection refused)",
        await DetailOfAsync(new IOException("No books (Connection refused)", Cause)));

    [Fact]
    public async Task A_long_message_does_not_push_the_cause_out()
    {
        var detail = await DetailOfAsync(new IOException($"{new string('x', 900)} {Cause.Message}", Cause));

        Assert.Equal(500, detail.Length);
        Assert.EndsWith("x... ---> IOException: Connection refused", detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_cause_gets_half_of_the_room()
    {
        var detail = await DetailOfAsync(new IOException(new string('x', 900), new IOException(new string('y', 900))));

        Assert.Equal((500, 250), (detail.Length, detail.IndexOf(" ---> ", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_message_that_throws_is_left_out()
    {
        Assert.Equal("IOException: No books", await DetailOfAsync(new IOException("No books", new MuteException())));
        Assert.Equal("MuteException: ", await DetailOfAsync(new MuteException()));
    }

    [Theory]
    [InlineData(0, "succeeded in its run for 2027-02-05 02:30:00Z, attempt 1 (after 13.000 s)")]
    [InlineData(3, "failed in its run for 2027-02-05 02:30:00Z, attempt 1: exit code 3 (after 13.000 s)")]
    public async Task The_log_has_the_duration(int exitCode, string line)
    {
        await using var scene = await StartAsync();
        var copy = scene.Start("a", work: async (run, leadership, cancellation) =>
        {
            await scene.Takes(13)(run, leadership, cancellation).ConfigureAwait(false);
            return JobResult.OfExitCode(exitCode);
        });

        scene.AdvanceTo("02:30:14");

        Assert.Single(copy.Logged(line));
    }

    private static async Task<string> DetailOfAsync(Exception error)
    {
        await using var scene = await StartAsync();
        var copy = scene.Start("a", work: (_, _, _) => throw error);
        scene.AdvanceTo("02:30:01");
        var last = await scene.LastAsync();
        Assert.Equal((JobOutcome.Failed, false), (last.Outcome, copy.Running.IsCompleted));
        return last.Detail!;
    }

    private sealed class MuteException : Exception
    {
        public override string Message => Data["missing"]!.ToString()!;
    }
}
