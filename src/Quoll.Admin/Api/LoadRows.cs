using System.Text.Json;
using Quoll.Admin.Shapes;
using Quoll.Protocol;
using Quoll.Server.Loop;

namespace Quoll.Admin.Api;

/// <summary>Adds samples of requests up to rates by client, operation and path.</summary>
internal static class LoadRows
{
    /// <summary>A path gets its own row with this share of a client's requests of one operation.</summary>
    private const double MinShare = 0.1;

    /// <summary>With fewer samples of all clients, one request would make its path look busy.</summary>
    private const int MinSamples = 3;

    /// <param name="server">The server's name.</param>
    /// <param name="samples">Those with the same session and address are of one client.</param>
    public static LoadAnswer Of(string server, IReadOnlyList<RequestSample> samples)
    {
        var counts = samples.SelectMany(sample => CutsOf(sample.Path ?? "")).CountBy(path => path).ToDictionary();
        var rows =
            from sample in samples
            group sample by (sample.Session, sample.Address, Operation: NameOf(sample.Operation)) into alike
            let session = alike.Key.Session == 0 ? "" : $"0x{alike.Key.Session:x}"
            from path in ByPath([.. alike], counts)
            select new LoadRow(
                server, session, alike.Key.Address, alike.Key.Operation, path.Key, RateOf(path),
                path.Sum(sample => (double)sample.Weight * sample.Bytes) / RequestSamples.Seconds);
        var isSampled = samples.Any(sample => sample.Weight > 1);
        return new LoadAnswer(RequestSamples.Seconds, isSampled, RateOf(samples), false, [.. rows], []);
    }

    /// <summary>The busiest rows of these servers.</summary>
    public static LoadAnswer Merge(IReadOnlyList<(string Server, LoadAnswer Answer)> all, int limit)
    {
        var rows = all.SelectMany(each => each.Answer.Rows, (each, row) => row with { Server = each.Server }).ToList();
        return new LoadAnswer(
            RequestSamples.Seconds, all.Any(each => each.Answer.Sampled),
            Math.Round(all.Sum(each => each.Answer.RequestsPerSecond), 1),
            rows.Count > limit || all.Any(each => each.Answer.More),
            [.. rows.OrderByDescending(row => row.RequestsPerSecond).Take(limit)], []);
    }

    // Rare paths count for their parent, or for the nearest ancestor that has enough of them.
    private static IEnumerable<IGrouping<string?, RequestSample>> ByPath(
        List<RequestSample> left, Dictionary<string, int> counts)
    {
        var enough = MinShare * RateOf(left);
        for (var depth = left.Max(sample => sample.Path.AsSpan().Count('/')); left.Count > 0; depth--)
        {
            var groups = left.GroupBy(sample => CutAt(depth, sample.Path))
                .ToLookup(group => depth == 0 || (RateOf(group) >= enough && IsCertain(group)));
            foreach (var group in groups[true])
                yield return group;
            left = [.. groups[false].SelectMany(group => group)];
        }

        bool IsCertain(IGrouping<string?, RequestSample> group) =>
            counts[group.Key ?? ""] >= MinSamples || group.All(sample => sample.Weight == 1);
    }

    private static IEnumerable<string> CutsOf(string path) =>
        Enumerable.Range(0, path.AsSpan().Count('/') + 1).Select(depth => CutAt(depth, path)!).Distinct();

    private static string? CutAt(int depth, string? path) => path is null || path.AsSpan().Count('/') <= depth
        ? path
        : string.Join('/', path.Split('/').Take(depth + 1)) + RequestSamples.Below;

    private static double RateOf(IEnumerable<RequestSample> samples) =>
        samples.Sum(sample => (double)sample.Weight) / RequestSamples.Seconds;

    private static string NameOf(OpCode operation) => operation == OpCode.CreateSession
        ? "connect"
        : JsonNamingPolicy.CamelCase.ConvertName(Enum.GetName(operation) ?? "Unknown").TrimEnd('2');
}
