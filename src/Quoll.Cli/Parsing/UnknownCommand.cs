using System.CommandLine;
using Quoll.Server.Config;

namespace Quoll.Cli;

/// <summary>Answers a word that is no command with at most one suggestion.</summary>
internal static class UnknownCommand
{
    public static string Explain(string word, Command root)
    {
        var names = CommandGroups.Of(root).SelectMany(commands => commands).Select(command => command.Name).ToList();
        if (CommandGroups.IsKnown(word) && !names.Contains(word))
        {
            return CommandGroups.IsPrompt(root)
                ? $"{word} does not work at the prompt; use quoll {word} in your system shell."
                : $"{word} works only at the prompt; run quoll shell first.";
        }

        var lower = word.ToLowerInvariant();
        var meant = names.Find(name => name == SynonymOf(lower)) ?? Nearest(lower, names);
        return meant is null ? $"Unknown command '{word}'." : $"Unknown command '{word}'. Did you mean '{meant}'?";
    }

    // The names that other shells have for the same job.
    private static string? SynonymOf(string word) => word switch
    {
        "rm" or "del" or "remove" or "rmdir" => "delete",
        "rmr" => "deleteall",
        "cat" or "read" or "show" => "get",
        "write" or "update" => "set",
        "mkdir" or "touch" or "add" => "create",
        "ll" or "dir" or "list" or "ls2" => "ls",
        "watch" or "tail" => "addWatch",
        "copy" => "cp",
        "move" or "rename" => "mv",
        "grep" or "search" => "find",
        "vi" or "vim" or "nano" => "edit",
        "chmod" => "setAcl",
        "start" or "run" => "serve",
        "clients" or "cons" => "sessions",
        "srvr" or "mntr" or "members" => "status",
        "ruok" => "health",
        "q" => "quit",
        _ => null,
    };

    // Among equally near names, the more common command wins. Two letters are near too many names.
    private static string? Nearest(string word, List<string> names)
    {
        var allowed = word.Length switch { <= 2 => 0, <= 5 => 1, _ => 2 };
        return names.Where(name => DistanceTo(name) <= allowed).MinBy(DistanceTo)
            ?? names.Find(name => word.Length > 2 && name.StartsWith(word, StringComparison.OrdinalIgnoreCase))
            ?? names.Find(name => word is [var first, var second] && name == $"{second}{first}");

        int DistanceTo(string name) => ConfigKeys.Distance(name.ToLowerInvariant(), word);
    }
}
