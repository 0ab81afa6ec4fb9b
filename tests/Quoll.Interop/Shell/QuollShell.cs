using System.Diagnostics;
using Quoll.Interop.Clients;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Shell;

/// <summary>Runs the program <c>quoll</c> for single commands.</summary>
/// <param name="address">The addresses of the servers.</param>
internal sealed class QuollShell(string address)
{
    public string Address => address;

    /// <summary>Runs a command. The output includes errors.</summary>
    public async Task<(int Code, string[] Printed)> RunAsync(params string[] command)
    {
        using var program = Start(command);
        var code = await program.EndAsync();
        return (code, [.. program.Said]);
    }

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    public async Task<string[]> DoAsync(params string[] command)
    {
        var (code, printed) = await RunAsync(command);
        Assert.True(code == 0, $"quoll {string.Join(' ', command)}: {code}\n{string.Join('\n', printed)}");
        return printed;
    }

    /// <summary>Runs the lines of a script, which must all succeed, and returns their output.</summary>
    public async Task<string[]> ScriptAsync(params string[] lines)
    {
        using var program = Start("shell");
        foreach (var line in lines)
            program.Send(line);
        return [.. await program.FinishAsync()];
    }

    /// <summary>Edits a znode with a program instead of an interactive editor, and returns the output.</summary>
    public async Task<string[]> EditAsync(string path, string editor, params string[] options)
    {
        using var program = Start(["edit", path, .. options], editor);
        await program.EndAsync();
        return [.. program.Said];
    }

    /// <summary>Gets a znode's data with the standard output redirected to a file.</summary>
    public async Task GetToFileAsync(string path, string file)
    {
        const string Script = "exec \"$0\" get \"$1\" --server \"$2\" > \"$3\"";
        using var program = ClientProgram.Start("/bin/sh", "-c", Script, ServerCommand.QuollProgram, path, address, file);
        await program.FinishAsync();
    }

    /// <summary>Starts a command without waiting for its end.</summary>
    public ClientProgram Start(params string[] command) => Start(command, editor: "false");

    private static bool IsTimeout(string word) => word.StartsWith("--timeout", StringComparison.Ordinal);

    private ClientProgram Start(string[] command, string editor)
    {
        // A probe waits only 2 s.
        if (command is ["health", ..] && !command.Any(IsTimeout))
            command = [.. command, "--timeout=10s"];
        var start = new ProcessStartInfo("/bin/sh", ["-c", "exec \"$0\" \"$@\" 2>&1", ServerCommand.QuollProgram, .. command]);
        start.Environment["QUOLL_SERVER"] = address;
        start.Environment["EDITOR"] = editor;
        return ClientProgram.Start(start);
    }
}
