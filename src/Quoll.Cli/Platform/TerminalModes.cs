namespace Quoll.Cli.Platform;

/// <summary>The settings of the terminal on standard input, such as whether it echoes.</summary>
internal sealed class TerminalModes
{
    private const int Input = 0;
    private const int AtOnce = 0;

    /// <summary>A <c>termios</c>, which is smaller than this.</summary>
    private readonly nint[] _modes = new nint[64];

    /// <summary>Null if standard input is no terminal, or the system is not Linux.</summary>
    public static TerminalModes? Read()
    {
        var current = new TerminalModes();
        return OperatingSystem.IsLinux() && ProcessCalls.GetTerminalModes(Input, current._modes) == 0 ? current : null;
    }

    /// <summary>Does nothing if the terminal has been closed.</summary>
    public void Apply() => _ = ProcessCalls.SetTerminalModes(Input, AtOnce, _modes);
}
