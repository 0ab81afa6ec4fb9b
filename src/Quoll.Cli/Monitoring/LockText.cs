using System.Text.Json.Nodes;
using Quoll.Tools.Locks;

namespace Quoll.Cli;

/// <summary>Formats a lock and its queue for <c>locks</c>.</summary>
internal static class LockText
{
    public const int Shown = 10;
    private const int MaxName = 38;

    public static string Write(FoundRecipe recipe, DateTimeOffset now, bool isWhole)
    {
        var isElection = recipe.Kind.Name == "election";
        var state = recipe.State switch
        {
            "held" => isElection ? "has a leader" : "held",
            "unknown" => isElection ? "leader unknown" : "holder unknown",
            var other => other,
        };
        var waiting = recipe.Waiting == 0 ? "" : $", {recipe.Waiting} {(isElection ? "on standby" : "waiting")}";
        var places = recipe.Places.Take(isWhole ? int.MaxValue : Shown).ToList();
        var rows = places.Select(place => RowOf(place, isElection, now));
        List<string> lines =
        [
            .. Paragraph.Wrap("", $"{recipe.Path}: {recipe.Kind.Name}, {state}{waiting}"),
            .. Paragraph.Wrap("  ", recipe.Note ?? ""),
            .. TextTable.Write(["role", "who", "session", " age"], rows).Select(line => $"  {line}"),
        ];
        if (places.Count < recipe.Places.Count)
            lines.Add($"  and {recipe.Places.Count - places.Count} more; --all lists them");
        return string.Join('\n', lines);
    }

    public static JsonObject ToJson(FoundRecipe recipe) => new()
    {
        ["path"] = recipe.Path,
        ["kind"] = recipe.Kind.Name,
        ["madeBy"] = recipe.Kind.MadeBy,
        ["state"] = recipe.State,
        ["count"] = recipe.Count,
        ["holders"] = recipe.Holders,
        ["waiting"] = recipe.Waiting,
        ["blocker"] = recipe.Blocker?.Path,
        ["note"] = recipe.Note,
        ["members"] = JsonAnswer.Array(recipe.Places.Where(place => place.Znode.IsEphemeral), place => new JsonObject
        {
            ["path"] = place.Znode.Path,
            ["role"] = place.RoleName,
            ["holds"] = place.Role == RecipeRole.Holds,
            ["says"] = place.Znode.Says,
            ["session"] = $"0x{place.Znode.Session:x}",
            ["since"] = place.Znode.Ctime,
            ["czxid"] = $"0x{place.Znode.Czxid:x}",
        }),
    };

    private static string[] RowOf(RecipePlace place, bool isElection, DateTimeOffset now)
    {
        var znode = place.Znode;
        var role = place.Role switch
        {
            RecipeRole.Holds when isElection => "leads",
            RecipeRole.Waits when isElection => "standby",
            _ => place.RoleName,
        };

        // The useful part of a znode's name is its end.
        var who = znode.Says ?? znode.Name;
        if (who.Length > MaxName)
            who = znode.Says is null ? $"…{who[^(MaxName - 1)..]}" : $"{who[..(MaxName - 1)]}…";
        if (znode.Session is not { } session)
            return [role, who, "unreadable", ""];
        var age = Math.Max(0, (now.ToUnixTimeMilliseconds() - znode.Ctime) / 1000);
        return [role, who, session == 0 ? "none" : $"0x{session:x}", AgeOf(age)];
    }

    private static string AgeOf(long seconds) => seconds switch
    {
        < 120 => $"{seconds} s",
        < 120 * 60 => $"{seconds / 60} min",
        < 48 * 3600 => $"{seconds / 3600} h",
        _ => $"{seconds / 86_400} d",
    };
}
