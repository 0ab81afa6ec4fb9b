using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Protocol;

namespace Quoll.Tools.Subtrees;

/// <summary>ACLs as zkCli writes and reads them: <c>scheme:id:cdrwa</c>, separated by commas.</summary>
internal static class AclText
{
    private static readonly (char Letter, Permissions Permission)[] Letters =
    [
        ('c', Permissions.Create), ('d', Permissions.Delete), ('r', Permissions.Read), ('w', Permissions.Write), ('a', Permissions.Admin),
    ];

    /// <exception cref="FormatException">The text is not an ACL.</exception>
    public static IReadOnlyList<AclEntry> Parse(string text)
    {
        var texts = new List<string>();
        foreach (var piece in text.Split(','))
        {
            if (texts is [.., var previous] && ContinuesSubject(previous, piece))
                texts[^1] = $"{previous},{piece}";
            else
                texts.Add(piece);
        }

        var entries = texts.ConvertAll(ParseEntry);
        foreach (var entry in entries.Where(entry => entry.Scheme == "x509"))
            CheckCommas(entry.Id);
        return entries;
    }

    /// <summary>Reads <c>scheme:id</c>. The id may contain commas and colons.</summary>
    /// <param name="text">The identity.</param>
    /// <param name="isGranted">The identity gets permissions. One that no client can have is refused, because it would lock out all
    /// users.</param>
    /// <exception cref="FormatException">The text is not an identity.</exception>
    public static (string Scheme, string Id) ParseIdentity(string text, bool isGranted)
    {
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        if (colon <= 0 || colon == text.Length - 1)
            throw new FormatException($"{text} does not have the form scheme:id");
        var (scheme, id) = (text[..colon], text[(colon + 1)..]);
        if (scheme == "auth")
        {
            throw new FormatException(
                $"{text} is never stored in an ACL: the server replaces it with the caller's identities. "
                + "Specify one of those instead, such as sasl:NAME or digest:NAME:HASH. "
                + "whoami shows your identities.");
        }

        if (isGranted && scheme == "digest")
            CheckHash(id);
        if (isGranted && scheme == "x509")
            CheckCommas(id);
        return (scheme, id);
    }

    public static string Write(IEnumerable<AclEntry> entries) =>
        string.Join('\n', entries.Select(entry => $"'{entry.Scheme},'{entry.Id}\n: {Write(entry.Permissions)}"));

    /// <summary>Writes entries in the form that <see cref="Parse"/> reads.</summary>
    public static string Join(IEnumerable<AclEntry> entries) =>
        string.Join(',', entries.Select(entry => $"{entry.Scheme}:{entry.Id}:{Write(entry.Permissions)}"));

    public static string Write(Permissions permissions) =>
        new([.. Letters.Where(each => permissions.HasFlag(each.Permission)).Select(each => each.Letter)]);

    /// <summary>Reads one entry that a person wrote. Its id may contain commas.</summary>
    /// <exception cref="FormatException">The text is not an entry, or has a password for a hash.</exception>
    public static AclEntry ParseEntry(string text)
    {
        var entry = ParseStoredEntry(text);
        if (entry.Scheme == "digest")
            CheckHash(entry.Id);
        return entry;
    }

    /// <summary>Reads one entry that a server had. Servers accept any text as a hash.</summary>
    /// <exception cref="FormatException">The text is not an entry.</exception>
    public static AclEntry ParseStoredEntry(string text)
    {
        // Ids may contain colons.
        var (first, last) = (text.IndexOf(':', StringComparison.Ordinal), text.LastIndexOf(':'));
        if (first < 0 || first == last)
            throw new FormatException($"{text} does not have the form scheme:id:perm");
        return new AclEntry(ParsePermissions(text[(last + 1)..]), text[..first], text[(first + 1)..last]);
    }

    /// <exception cref="FormatException">A letter is no permission.</exception>
    public static Permissions ParsePermissions(string letters)
    {
        var permissions = Permissions.None;
        foreach (var letter in letters)
        {
            var found = Letters.FirstOrDefault(each => each.Letter == letter);
            if (found.Permission == Permissions.None)
                throw new FormatException($"Unknown perm type: {letter} (valid letters: {Write(Permissions.All)})");
            permissions |= found.Permission;
        }

        return permissions;
    }

    public static JsonArray ToJson(IEnumerable<AclEntry> entries) => new([.. entries.Select(entry => new JsonObject
    {
        ["scheme"] = entry.Scheme,
        ["id"] = entry.Id,
        ["permissions"] = Write(entry.Permissions),
    })]);

    // A part of a subject begins with a name such as O or 2.5.4.5, and "=". An entry begins with a scheme and ":".
    private static bool ContinuesSubject(string entry, string piece)
    {
        var isEscaped = (entry.Length - entry.TrimEnd('\\').Length) % 2 == 1;
        var isPart = piece.TrimStart().Split('=') is [{ Length: > 0 } name, _, ..]
            && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-');
        return entry.StartsWith("x509:", StringComparison.Ordinal) && (isEscaped || isPart);
    }

    // Servers compare subjects as texts, and write them without a space between two parts. A backslash precedes a comma within a part.
    private static void CheckCommas(string subject)
    {
        for (var at = 0; at < subject.Length - 1; at++)
        {
            if (subject[at] == '\\')
                at++;
            else if (subject[at] == ',' && subject[at + 1] == ' ')
                throw new FormatException(
                    $"x509:{subject} has a space after a comma, so no certificate matches. Write the subject as whoami "
                    + "shows it.");
        }
    }

    // A password in place of the hash would lock out all users, including its owner.
    private static void CheckHash(string id)
    {
        var hash = id[(id.IndexOf(':', StringComparison.Ordinal) + 1)..];
        Span<byte> bytes = stackalloc byte[SHA512.HashSizeInBytes];
        if (Convert.TryFromBase64String(hash, bytes, out var length) && length is 16 or 20 or 32 or 48 or 64)
            return;
        var user = id.Split(':')[0];
        if (hash == "x")
        {
            throw new FormatException(
                $"digest:{id} is how a server hides a hash from users without the admin permission on that znode.");
        }
#pragma warning disable CA5350 // ZooKeeper's default algorithm.
        var right = Convert.ToBase64String(SHA1.HashData(Encoding.UTF8.GetBytes(id)));
#pragma warning restore CA5350
        throw new FormatException(
            $"digest:{id} has a password instead of its hash, so no user could have that identity. Use the hashed "
            + $"form: digest:{user}:{right}");
    }
}
