using System.Text;

namespace Quoll.Cli;

/// <summary>
/// Formats a table with columns of the necessary width. If a head begins with a space, its column is aligned to the right.
/// </summary>
internal static class TextTable
{
    private const int Gap = 2;

    /// <summary>The width of the terminal. Scripts get all columns, unless they set <c>COLUMNS</c>.</summary>
    public static int RoomOf(ShellConsole console) =>
        console.IsTerminal && Console.WindowWidth > 0 ? Console.WindowWidth
        : int.TryParse(Environment.GetEnvironmentVariable("COLUMNS"), out var columns) && columns > 0 ? columns
        : int.MaxValue;

    /// <summary>Inserts a column with the users of the rows, unless none has one.</summary>
    public static (string[] Heads, IEnumerable<string[]> Rows) WithUsers(
        string head, string[] heads, IEnumerable<string[]> rows, IReadOnlyList<string?> users, int place)
    {
        if (users.All(user => user is null))
            return (heads, rows);
        var cells = users.Select(user => ShellConsole.Escape(user ?? "").ReplaceLineEndings(" "));
        return (Insert(heads, head), rows.Zip(cells, Insert));

        string[] Insert(string[] row, string cell) => [.. row[..place], cell, .. row[place..]];
    }

    /// <param name="heads">The heads of the columns.</param>
    /// <param name="rows">Rows with a cell for each column.</param>
    /// <param name="room">The maximum length of a line.</param>
    /// <param name="less">Heads of the columns to omit if a line is too long, in this order.</param>
    public static IEnumerable<string> Write(
        IReadOnlyList<string> heads, IEnumerable<IReadOnlyList<string>> rows, int room = int.MaxValue, params IEnumerable<string> less)
    {
        var all = rows.Prepend([.. heads.Select(head => head.TrimStart())]).ToList();
        var widths = Enumerable.Range(0, heads.Count).Select(column => all.Max(row => row[column].Length)).ToArray();
        var shown = Enumerable.Range(0, heads.Count).ToList();
        foreach (var head in less.TakeWhile(_ => IsTooLong()))
            shown.RemoveAll(column => heads[column] == head);
        var gap = IsTooLong() ? 1 : Gap;
        foreach (var row in all)
        {
            var line = new StringBuilder();
            foreach (var column in shown)
            {
                var cell = heads[column][0] == ' ' ? row[column].PadLeft(widths[column]) : row[column].PadRight(widths[column]);
                line.Append(' ', line.Length > 0 ? gap : 0).Append(cell);
            }

            yield return line.ToString().TrimEnd();
        }

        bool IsTooLong() => shown.Sum(column => widths[column] + Gap) - Gap > room;
    }
}
