using System.CommandLine;

namespace Quoll.Cli;

/// <summary>Lists all commands for <c>--help</c>, in groups, with the everyday commands first.</summary>
internal static class CommandGroups
{
    private const int NameColumns = 13;

    private static readonly (string Title, string Names)[] Groups =
    [
        ("Everyday", "status top doctor locks shell serve ls cd get put set create delete"),
        ("Read znodes", "tree find du stat diff changes addWatch sync getEphemerals getAllChildrenNumber"),
        ("Change znodes", "edit cp mv deleteall multi"),
        ("Access and quotas", "getAcl setAcl moveacl addauth whoami listquota setquota delquota"),
        ("Operate servers", "init sessions health reload leader balance config reconfig replace rejoin bench"),
        ("Backups and files", "backup restore undelete history export import log snapshot purge toolkit"),
        ("Scripts", "lock elect cron completion"),
        ("Workers", "queue partitions services"),
        ("The prompt", "pwd connect close redo printwatches removewatches version help quit"),
    ];

    /// <summary>The commands by the titles of their groups, in the order of the help.</summary>
    public static ILookup<string, Command> Of(Command root)
    {
        var placed =
            from each in Groups
            from name in each.Names.Split(' ')
            join command in root.Subcommands on name equals command.Name
            select (each.Title, Command: command);
        var all = root.Subcommands.Select(command => (Title: "Other", Command: command));
        return placed.UnionBy(all, each => each.Command)
            .ToLookup(each => each.Title, each => each.Command);
    }

    public static bool IsKnown(string name) => Groups.Any(each => each.Names.Split(' ').Contains(name));

    public static bool IsPrompt(Command root) => root.Subcommands.Any(command => command.Name == "quit");

    public static IEnumerable<string> Help(Command root)
    {
        var program = IsPrompt(root) ? "" : "quoll ";
        List<string> lines =
            [root.Description!, "", "Usage:", $"  {program}COMMAND [options]", $"  {program}COMMAND --help"];
        foreach (var commands in Of(root))
            lines.AddRange(["", $"{commands.Key}:", .. commands.SelectMany(Describe)]);
        return [.. lines, "", "Options:", .. root.Options.SelectMany(Describe)];
    }

    private static IEnumerable<string> Describe(Symbol symbol) =>
        Paragraph.Wrap($"  {symbol.Name,-NameColumns}  ", symbol.Description!);
}
