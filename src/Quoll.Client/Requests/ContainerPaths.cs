using System.Text;
using Quoll.Protocol;

namespace Quoll.Client.Requests;

/// <summary>The paths below which recipes create ancestors as containers.</summary>
/// <param name="root">The root to which these paths are relative.</param>
/// <param name="paths">Valid paths.</param>
internal sealed class ContainerPaths(string root, IEnumerable<string> paths)
{
    public const string Variable = "QUOLL_CONTAINERS_BELOW";

    private readonly string[] _prefixes = [.. paths.Select(path => $"{root}{path.TrimEnd('/')}/")];

    public static string[] Parse(string? text) =>
        text?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    public static string? FirstInvalid(IEnumerable<string> paths) =>
        paths.FirstOrDefault(path => !ZnodePath.IsValid(Encoding.UTF8.GetBytes(path)));

    /// <summary>True if a server's path is strictly below one of the paths.</summary>
    public bool Covers(string full) => _prefixes.Any(prefix => full.StartsWith(prefix, StringComparison.Ordinal));
}
