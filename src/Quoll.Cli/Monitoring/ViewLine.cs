using System.CommandLine;

namespace Quoll.Cli;

/// <summary>
/// A line of a view of the ensemble. A script that looks for "leader" means the servers that it has named. So only
/// their tables are its results, and the other lines are remarks.
/// </summary>
internal readonly record struct ViewLine(string Text, bool IsResult = false)
{
    /// <summary>The option with which a script gets all members.</summary>
    public static Option<bool> All() => new("--all")
    {
        Description = "Include members that are not in --server. This is the default for text output to a terminal.",
    };

    public static ViewLine Remark(string text) => new(text);

    public static void Write(IEnumerable<ViewLine> lines, ShellConsole console)
    {
        foreach (var line in lines)
        {
            if (line.IsResult)
                console.Line(line.Text);
            else
                console.Note(line.Text);
        }
    }
}
