using System.Text;

namespace Quoll.Cli.Platform;

/// <summary>The session, and with it the process group, in which a program runs on Linux.</summary>
internal enum ProgramSession
{
    /// <summary>As under <c>flock</c>: the program has the terminal, and Ctrl+C reaches it.</summary>
    OfCaller,

    /// <summary>As under crond: Ctrl+C does not reach the program, nor its <c>kill 0</c> this process.</summary>
    Own,
}

/// <summary>A program to start. It gets all else from this process's caller, as it would under <c>flock</c>.</summary>
/// <param name="Files">The result of <see cref="ProgramSearch.Find"/>.</param>
/// <param name="Words">The program's name as the user has written it, and its arguments.</param>
/// <param name="IsAtPrompt">True at the shell's prompt, which changes a terminal in order to read keys.</param>
internal sealed record ProgramStart(string[] Files, string[] Words, bool IsAtPrompt)
{
    public ProgramSession Session { get; init; }

    /// <summary>Variables that the program gets in addition to the caller's, or in their place.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <summary>The program's environment, with entries of the form <c>NAME=value</c>.</summary>
    public byte[][] AllVariables() =>
    [
        .. InheritedState.OfProcess.Variables
            .Where(entry => !Variables.ContainsKey(Encoding.UTF8.GetString(entry).Split('=')[0])),
        .. Variables.Select(variable => Encoding.UTF8.GetBytes($"{variable.Key}={variable.Value}")),
    ];
}
