using System.Globalization;

namespace Quoll.Admin.Api;

/// <summary>The recipe that has created an ephemeral znode. The name or the data of the znode shows it.</summary>
/// <param name="Name">The name of the recipe.</param>
/// <param name="MadeBy">The libraries that give such names; null if many do.</param>
/// <param name="By">How it was recognized.</param>
/// <param name="Rank">If a znode has children of several kinds, the highest rank is right.</param>
internal sealed record RecipeKind(string Name, string? MadeBy, string By, int Rank)
{
    private const int Digits = 10;
    private const string Curators = "Curator or Quoll";
    private const string Kazoos = "kazoo or Quoll";

    private static readonly RecipeKind Group = new("group", null, "ephemeral znodes below it", 0);
    private static readonly RecipeKind Service = new("service", Curators, "data that describes instances", 1);
    private static readonly RecipeKind Reader = new("read-write lock", Curators, "names such as _c_…-__READ__…", 4);

    private static readonly (string Sign, RecipeKind Kind)[] Signs =
    [
        ("-lock-", new("lock", Curators, "names such as _c_…-lock-…", 2)),
        ("-latch-", new("election", Curators, "names such as _c_…-latch-…", 2)),
        ("-lease-", new("semaphore", Curators, "names such as _c_…-lease-…", 3)),
        ("__READ__", Reader),
        ("__WRIT__", Reader),
        ("__rlock__", new("read-write lock", Kazoos, "names such as …__rlock__…", 4)),
        ("__lock__", new("lock", Kazoos, "names such as …__lock__…", 2)),
        ("__party__", new("group", Kazoos, "names such as …__party__…", 2)),
    ];

    private bool IsShared { get; init; }

    /// <summary>Returns null for a znode that belongs to nothing that is known.</summary>
    public static RecipeKind? Of(string parent, string name, ReadOnlySpan<byte> data)
    {
        foreach (var (sign, kind) in Signs)
        {
            if (name.Contains(sign, StringComparison.Ordinal) && NumberIn(name) is not null)
                return kind with { IsShared = sign is "__READ__" or "__rlock__" };
        }

        return parent.Length == 0 ? null : data.StartsWith("{"u8) && data.IndexOf("\"serviceType\""u8) > 0 ? Service : Group;
    }

    /// <summary>The number that the server has added to a name; null if there is none.</summary>
    public static long? NumberIn(string name) =>
        name.Length >= Digits
            && long.TryParse(name.AsSpan(name.Length - Digits), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    /// <summary>The path of the recipe, whose znodes have this parent.</summary>
    public string PathOf(string parent) =>
        Name == "semaphore" && parent.EndsWith("/leases", StringComparison.Ordinal) ? parent[..^"/leases".Length]
        : parent.Length == 0 ? "/"
        : parent;

    /// <summary>The number of members, from the first in the queue, that have what the others wait for.</summary>
    public int CountHolders(IReadOnlyList<RecipeKind> queue) => Name switch
    {
        "lock" or "election" => 1,
        "read-write lock" => Math.Max(1, queue.TakeWhile(each => each.IsShared).Count()),
        _ => queue.Count,
    };
}
