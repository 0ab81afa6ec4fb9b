using System.CommandLine;
using System.ComponentModel;
using System.Text.Json;
using Quoll.Cli.Platform;
using Quoll.Client;
using Quoll.Protocol.Platform;

namespace Quoll.Cli;

/// <summary>
/// <c>edit</c>: opens the data of a znode in an editor. The command sets the data only if no other client has changed it meanwhile.
/// </summary>
internal static class EditCommand
{
    public static Command Create(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        return shell.Define("edit", "Edit the data of a znode in $EDITOR.\nEDITOR=nano quoll edit /app/config", async invocation =>
        {
            var (client, at, format) = (await invocation.ConnectAsync(), invocation.Get(path), invocation.Bytes);
            var znode = await client.GetAsync(at, invocation.Stop);
            if (format == ByteFormat.Text && !ZnodeBytes.IsText(znode.Data))
                throw new ShellException($"{at} is not text: edit it with --bytes hex or base64.");
            var before = ZnodeBytes.Write(znode.Data, format);

            // Other users cannot read this directory.
            var directory = Directory.CreateTempSubdirectory("quoll-edit-");
            var (file, isWritten) = (Path.Combine(directory.FullName, "data"), false);
            try
            {
                await File.WriteAllTextAsync(file, before, invocation.Stop);
                await RunEditorAsync(file, shell, invocation.Stop);
                isWritten = true;
                var saved = await File.ReadAllBytesAsync(file, invocation.Stop);
                var edited = ZnodeBytes.Read(TextOf(saved, before), format);
                var isChanged = !edited.AsSpan().SequenceEqual(znode.Data);
                WarnOfBrokenJson(invocation, znode.Data, edited);
                if (isChanged)
                    await client.SetAsync(at, edited, znode.Stat.Version, invocation.Stop);
                isWritten = false;
                invocation.Show(
                    () => isChanged ? $"{at} was set." : "Nothing was changed.", () => isChanged);
            }
            catch (BadVersionException)
            {
                throw new ShellException($"Another client has changed {at} meanwhile, so your edit was not applied.");
            }
            finally
            {
                if (isWritten)
                    invocation.Console.Error($"Your edited data is saved in {file}.");
                else
                    directory.Delete(recursive: true);
            }
        }, path);
    }

    // Editors add and remove a byte order mark unasked, so the znode keeps what it had.
    private static string TextOf(byte[] saved, string before)
    {
        var text = StrictText.Decode(saved);
        if (StrictText.FaultOf(text) is { } fault)
            throw new ShellException($"Nothing was changed. {fault}");
        return WithoutAddedNewline(before.StartsWith('\uFEFF') ? $"\uFEFF{text}" : text, before);
    }

    // A script cannot answer a question, so it only gets the warning.
    private static void WarnOfBrokenJson(Invocation invocation, byte[] before, byte[] edited)
    {
        var wasJson =
            before.AsSpan().TrimStart(" \t\r\n"u8) is [(byte)'{' or (byte)'[', ..] && JsonErrorIn(before) is null;
        if (!wasJson || JsonErrorIn(edited) is not { } place)
            return;
        invocation.Console.Error($"Warning: the data is no longer valid JSON ({place}).");
        if (invocation.Console.IsTerminal)
            invocation.Confirm("Set it anyway?");
    }

    private static string? JsonErrorIn(byte[] data)
    {
        try
        {
            JsonDocument.Parse(data, new JsonDocumentOptions { MaxDepth = int.MaxValue }).Dispose();
            return null;
        }
        catch (JsonException e)
        {
            return $"line {e.LineNumber + 1}, byte {e.BytePositionInLine + 1}";
        }
    }

    // Most editors add a newline if the last line has none.
    private static string WithoutAddedNewline(string edited, string before)
    {
        if (!edited.EndsWith('\n') || before.EndsWith('\n'))
            return edited;
        return edited is [.., '\r', '\n'] && !before.EndsWith('\r') ? edited[..^2] : edited[..^1];
    }

    private static async Task RunEditorAsync(string file, ShellContext shell, CancellationToken stop)
    {
        // $EDITOR may contain arguments.
        var editor = Environment.GetEnvironmentVariable("EDITOR");
        var words = LineWords.Split(string.IsNullOrWhiteSpace(editor) ? SystemTerminal.DefaultEditor : editor);
        try
        {
            var start = new ProgramStart(ProgramSearch.Find(words[0]), [.. words, file], shell.IsInteractive);
            using var process = IChildProcess.Start(start);
            var code = await process.Exit.WaitAsync(stop);
            if (code != 0)
                throw new ShellException($"{words[0]} exited with code {code}: nothing was changed.");
        }
        catch (Win32Exception e)
        {
            throw new ShellException($"Cannot start the editor '{words[0]}'. Check $EDITOR.\n{e.Message}");
        }
    }
}
