using System.Diagnostics;
using Quoll.Core.Quorum;
using Quoll.Tools.Survey;

namespace Quoll.Cli.Members;

/// <summary>Tells an operator which server to restart, waits until that is done, and checks the ensemble.</summary>
/// <param name="invocation">The running command.</param>
/// <param name="timeout">The longest time in which a server must start and be in sync.</param>
internal sealed class RestartGuide(Invocation invocation, TimeSpan timeout)
{
    private const string GoOn = "Once this is solved, run the same command again: it resumes where it stopped.";
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Elections and short pauses are no reason to stop.</summary>
    private static readonly TimeSpan ForElections = TimeSpan.FromSeconds(20);

    public MemberStates States { get; } = new(invocation);

    public TimeSpan Timeout => timeout;

    public void Say(string text) => invocation.Console.Note(text);

    /// <summary>Checks that one member leads, and that the others are in sync. Returns their addresses.</summary>
    /// <param name="list">The members.</param>
    /// <param name="mayHaveStopped">A member that is left out unless it answers.</param>
    /// <exception cref="ShellException">The ensemble is not whole, so that one more stopped server could stop it.</exception>
    public async Task<string[]> RequireWholeAsync(EnsembleConfig list, long? mayHaveStopped = null)
    {
        string[] servers = [];
        var problem = await States.UntilAsync(ForElections, async () =>
        {
            (servers, var unknown) = await States.FindAllAsync(list, mayHaveStopped);
            return unknown ?? await States.ProblemAsync(servers);
        });
        return problem is null ? servers : throw Stop(problem);
    }

    /// <summary>Returns the answers of all servers, from a moment at which each of them serves.</summary>
    /// <exception cref="ShellException">There is no such moment.</exception>
    public async Task<SurveyedServer[]> RequireAnswersAsync(string[] servers)
    {
        SurveyedServer[] answers = [];
        var problem = await States.UntilAsync(
            ForElections, async () => EnsembleCheck.Problem(answers = await States.AskAsync(servers)));
        return problem is null ? answers : throw Stop(problem);
    }

    /// <exception cref="ShellException">Another voter has a fault, so the restart could stop the ensemble.</exception>
    public async Task RequireOthersHealthyAsync(string restarting, EnsembleConfig list)
    {
        var problem = await States.UntilAsync(
            ForElections, async () => EnsembleCheck.FaultOfOthers(list, await States.AskAsync(list), restarting));
        if (problem is not null)
            throw Stop(problem);
    }

    /// <summary>Waits until the old server with an id has stopped, and its successor runs.</summary>
    /// <param name="before">The members with the old server.</param>
    /// <param name="after">The members with its successor.</param>
    /// <param name="id">The id of both servers.</param>
    /// <param name="steps">Tells the operator what to do, for the old server's address.</param>
    /// <param name="problemOf">Says what the successor still lacks; null for nothing.</param>
    public async Task AwaitSuccessorAsync(
        EnsembleConfig before, EnsembleConfig after, long id, Func<string, string> steps,
        Func<string, SurveyedServer?, string?> problemOf)
    {
        var found = await States.AskAsync(before, after);
        var (old, address) = (MemberStates.AddressOf(id, found.Old), MemberStates.AddressOf(id, found.New));
        if (ProblemIn(found) is null)
            return;
        await RequireWholeAsync(before, mayHaveStopped: id);
        Say(steps(old));
        var problem = await States.UntilAsync(timeout, async () => ProblemIn(await States.AskAsync(before, after)));
        if (problem is not null)
            throw Stop(problem);

        string? ProblemIn(ChangedMembers now) => now.IfOldRuns(id) ?? problemOf(address, now.New.GetValueOrDefault(id));
    }

    /// <summary>Waits until the operator has restarted a server and the ensemble is whole again.</summary>
    /// <param name="server">The server.</param>
    /// <param name="all">All servers.</param>
    /// <param name="isNew">Tells whether a serving server has what it was restarted for; null if unknown.</param>
    /// <exception cref="ShellException">Something is not as expected.</exception>
    public async Task AwaitRestartAsync(
        string server, IReadOnlyCollection<string> all, Func<SurveyedServer, Task<bool?>> isNew)
    {
        var watch = new RestartWatch(server);
        var stoppedAt = 0L;
        while (true)
        {
            var answers = await States.AskAsync(all);
            var answer = answers.First(each => each.Name == server);
            if (watch.OnAnswers(answers, answer.Serves ? await isNew(answer) : null) is { } unexpected)
                throw Stop(unexpected);
            if (watch.IsDone)
                break;
            if (watch.HasStopped && stoppedAt == 0)
            {
                stoppedAt = Stopwatch.GetTimestamp();
                Say($"{server} does not answer; waiting until it is serving again.");
            }

            if (stoppedAt != 0 && Stopwatch.GetElapsedTime(stoppedAt) > timeout)
                throw Stop($"{server} did not come back within {timeout.TotalSeconds:0} s. "
                    + "Check its log and exit code");
            invocation.Console.Progress($"waiting until {server} {(watch.HasStopped ? "is serving again" : "stops")}");
            await Task.Delay(Pause, invocation.Stop);
        }

        if (await States.UntilAsync(timeout, () => States.ProblemAsync(all)) is { } problem)
            throw Stop(problem);
    }

    public static ShellException Stop(string problem) => new($"Replacement paused: {problem}.\n{GoOn}");
}
