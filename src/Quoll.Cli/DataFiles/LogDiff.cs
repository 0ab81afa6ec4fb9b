namespace Quoll.Cli;

/// <summary>Compares two log files, in the range of zxids that both contain.</summary>
internal static class LogDiff
{
    /// <summary>Reports each difference: - only in the left log, + only in the right log, ~ the same text, but different bytes.</summary>
    /// <returns>The number of differences.</returns>
    /// <exception cref="ShellException">The logs do not overlap, or one is damaged.</exception>
    public static int Run(LogFile left, LogFile right, Action<char, TxnText> print, Action<string> note)
    {
        if (!left.MoveNext() || !right.MoveNext())
            throw new ShellException($"There is no transaction in {(left.Position > right.Position ? right : left)}.");
        var first = Math.Max(left.Current.Zxid, right.Current.Zxid);
        if (!MoveTo(left, first) || !MoveTo(right, first))
            throw new ShellException($"{left} and {right} do not overlap: one ends before 0x{first:x}, where the other begins.");
        var (count, compared, last, both) = (0, 0, first, true);
        while (both)
        {
            var (one, two) = (left.Current, right.Current);
            (compared, last) = (compared + 1, Math.Min(one.Zxid, two.Zxid));
            var isSame = one.Zxid == two.Zxid && left.IsSameAs(right);
            count += isSame ? 0 : 1;
            if (!isSame && one == two)
            {
                print('~', one);
            }
            else if (!isSame)
            {
                if (one.Zxid == last)
                    print('-', one);
                if (two.Zxid == last)
                    print('+', two);
            }

            both = (one.Zxid > last || left.MoveNext()) & (two.Zxid > last || right.MoveNext());
        }

        note($"{compared} transactions were compared, 0x{first:x} to 0x{last:x}; {count} differ.");
        return count;
    }

    private static bool MoveTo(LogFile file, long zxid)
    {
        while (file.Current.Zxid < zxid)
        {
            if (!file.MoveNext())
                return false;
        }

        return true;
    }
}
