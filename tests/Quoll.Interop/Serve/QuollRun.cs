using Quoll.Interop.Servers;

namespace Quoll.Interop.Serve;

/// <summary>One run of <c>quoll serve</c> that is expected to be refused, as <c>quoll doctor</c> predicts.</summary>
internal sealed record QuollRun(int ExitCode, string Output)
{
    public static async Task<QuollRun> OfAsync(string configFile, params string[] more)
    {
        var command = ServerCommand.For(ServerKind.Quoll, configFile);
        foreach (var argument in more)
            command.ArgumentList.Add(argument);
        var verdict = DoctorVerdict.For(command);
        var run = await Task.Run(() => CommandRun.Of(command, seconds: 30));
        verdict.AssertRefused(run.Errors);
        return new QuollRun(run.ExitCode, run.Output + run.Errors);
    }
}
