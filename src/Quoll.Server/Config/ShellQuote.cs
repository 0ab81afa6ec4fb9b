namespace Quoll.Server.Config;

/// <summary>Quotes the words of commands that a person will paste into bash, zsh or fish.</summary>
internal static class ShellQuote
{
    /// <summary>Returns the word in single quotes, unless it has only characters that no shell interprets.</summary>
    /// <remarks>Backslashes stand outside the quotes, because fish reads them as escapes even inside.</remarks>
    public static string Quote(string word) => word.Length > 0 && word.All(IsPlain)
        ? word
        : $"'{string.Concat(word.Select(letter => letter is '\'' or '\\' ? $"'\\{letter}'" : $"{letter}"))}'";

    public static bool IsPlain(char letter) =>
        char.IsLetterOrDigit(letter) || "/._-:".Contains(letter, StringComparison.Ordinal);
}
