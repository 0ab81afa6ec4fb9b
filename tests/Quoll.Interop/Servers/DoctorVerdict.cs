using System.Diagnostics;

namespace Quoll.Interop.Servers;

/// <summary>
/// The prediction of <c>quoll doctor</c> for a start. The tests ask for it with each configuration, and compare it with
/// what <c>quoll serve</c> then does.
/// </summary>
internal sealed record DoctorVerdict(string Output)
{
    /// <summary>Runs doctor with the arguments, the environment and the namespace of a <c>serve</c> command.</summary>
    public static DoctorVerdict For(ProcessStartInfo serve)
    {
        var arguments = serve.ArgumentList.Select(word => word == "serve" ? "doctor" : word).Append("--offline");
        var command = new ProcessStartInfo(serve.FileName, arguments) { WorkingDirectory = serve.WorkingDirectory };
        foreach (var (name, value) in serve.Environment)
            command.Environment[name] = value;
        return new DoctorVerdict(CommandRun.Of(command).Output);
    }

    public void AssertStarts() => Assert.True(Says("serve would start"), $"serve starts, but doctor said:\n{Output}");

    public void AssertRefused(string refusal) => Assert.True(
        Says("serve would not start") || Says("once the running server has stopped"),
        $"serve is refused:\n{refusal}\nbut doctor said:\n{Output}");

    private bool Says(string text) => Output.Contains(text, StringComparison.Ordinal);
}
