using System.Text.Json;

namespace Quoll.Interop.Admin;

/// <summary>Reads what the API says about the members.</summary>
internal static class ConsoleAnswers
{
    public static string Text(this JsonElement answer, string name) => answer.GetProperty(name).GetString() ?? "";

    public static List<JsonElement> List(this JsonElement answer, string name) =>
        [.. answer.GetProperty(name).EnumerateArray()];

    /// <summary>The state of each server in an overview, in the order of their ids.</summary>
    public static string States(this JsonElement overview) => string.Join(", ", overview.List("servers").Select(
        server => (server.GetProperty("isAsked").GetBoolean(), server.Text("role")) switch
        {
            (true, "silent") => "down",
            (false, "silent") => "unknown",
            (false, _) => "in sync",
            (true, "none") => "no quorum",
            _ => server.GetProperty("uptimeMs").ValueKind == JsonValueKind.Null ? "role" : "numbers",
        }));

    /// <summary>Why each server is missing from an answer.</summary>
    public static string Refusals(this JsonElement answer) =>
        string.Join('\n', answer.List("unasked").Select(each => $"{each.Text("server")}: {each.Text("why")}"));
}
