using System.Text.RegularExpressions;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Shell;

/// <summary>A program in a terminal (tmux): a test types keys and reads the screen.</summary>
internal sealed class Terminal : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private readonly string _socket = $"quoll-{Guid.NewGuid():N}";
    private readonly TempDirectory _home;

    public Terminal(int columns, int rows, params string[] command)
    {
        Prerequisites.Require("tmux");
        _home = new TempDirectory();
        Run(["-f", "/dev/null", "new-session", "-d", "-x", $"{columns}", "-y", $"{rows}", "-e", $"HOME={_home.Path}", .. command]);
    }

    public string Home => _home.Path;

    /// <summary>Types text as it is.</summary>
    public void Type(string text) => Run(["send-keys", "-l", text]);

    /// <summary>Presses keys: <c>Enter</c>, <c>Tab</c>, <c>Up</c>, <c>C-r</c>.</summary>
    public void Press(params string[] keys) => Run(["send-keys", .. keys]);

    /// <summary>The text on the screen, without empty lines at the end.</summary>
    public string Screen() => Run(["capture-pane", "-p"]).TrimEnd();

    /// <summary>Waits until the screen ends with this text.</summary>
    public Task UntilEndsWithAsync(string end) => Deadline.UntilAsync(
        WaitTimeout, $"a screen that ends with '{end}', instead of\n{Screen()}",
        () => Task.FromResult(Screen().EndsWith(end, StringComparison.Ordinal)));

    /// <summary>Waits until the screen contains this text.</summary>
    public Task UntilContainsAsync(string text) => Deadline.UntilAsync(
        WaitTimeout, $"a screen with '{text}', instead of\n{Screen()}",
        () => Task.FromResult(Screen().Contains(text, StringComparison.Ordinal)));

    /// <summary>Waits until a command has printed this line, and a shell asks for the next command.</summary>
    public Task UntilPromptFollowsAsync(string line) => Deadline.UntilAsync(
        WaitTimeout, $"a prompt after '{line}'",
        () => Task.FromResult(Regex.IsMatch(Screen(), $@"{Regex.Escape(line)}\n.*[#$%>\]]\z")), Screen);

    /// <summary>Waits until the program has ended, and the terminal with it.</summary>
    public Task UntilGoneAsync() => Deadline.UntilAsync(
        WaitTimeout, "the program's end", () => Task.FromResult(Run(["list-sessions"], mayFail: true).Length == 0));

    public void Dispose()
    {
        Run(["kill-server"], mayFail: true);
        _home.Dispose();
    }

    private string Run(string[] arguments, bool mayFail = false)
    {
        var tmux = CommandRun.Of("tmux", ["-L", _socket, .. arguments]);
        return (mayFail ? tmux : tmux.Success()).Output;
    }
}
