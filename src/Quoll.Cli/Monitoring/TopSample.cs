using System.Diagnostics;
using Quoll.Admin.Api;
using Quoll.Admin.Shapes;
using Quoll.Tools.Survey;

namespace Quoll.Cli;

/// <summary>The state of all servers at one time.</summary>
/// <param name="At">The time on a monotonic clock.</param>
/// <param name="State">The ensemble.</param>
/// <param name="Clients">The first clients of each server that lists them.</param>
internal sealed record TopSample(TimeSpan At, EnsembleState State, IReadOnlyList<ShellConnection> Clients)
{
    private const int MaxRows = 10;

    /// <summary>The number of all clients of these servers.</summary>
    public int Total { get; init; } = Clients.Count;

    public LoadAnswer Load { get; init; } = LoadRows.Merge([], 0);

    /// <summary>The requests per second of each server that has reported its load.</summary>
    public IReadOnlyDictionary<string, double> Rates { get; init; } = new Dictionary<string, double>();

    /// <summary>What is missing, and why.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>The clients are sorted by their watches, and not by their requests.</summary>
    public bool IsByWatches { get; init; }

    public static async Task<TopSample> TakeAsync(ShellSurvey survey, Invocation invocation, string sort)
    {
        var state = await survey.RunAsync();
        var at = Stopwatch.GetElapsedTime(0);
        var serving = state.Servers.Where(server => server.Serves)
            .DistinctBy(server => server.Id ?? (object)server.Name).ToList();
        var query = invocation.Console.IsTerminal ? $"sort={sort}&limit=250" : $"sort={sort}";
        var clients = await Task.WhenAll(
            serving.Select(server => ShellConnection.AskAsync(server, query, survey, invocation)));
        var loads = await Task.WhenAll(serving.Select(server =>
            survey.Questions.ViewAsync(server, $"load?limit={MaxRows}", PeerJson.Default.LoadAnswer, invocation.Stop)));
        var (known, notes) = (new List<(string Server, LoadAnswer Load)>(), survey.NotesOn(state).ToList());
        foreach (var (server, listed, (load, why)) in serving.Zip(clients, loads))
        {
            if (load is not null)
                known.Add((server.Name, load));
            if (load is null || listed.Refusal is not null)
                notes.Add(listed.Refusal ?? $"{server.Name} does not report busy paths and watch counts: {why}.");
        }

        return new TopSample(at, state, [.. clients.SelectMany(each => each.Clients)])
        {
            Total = clients.Sum(each => each.Total),
            Load = LoadRows.Merge(known, MaxRows),
            Rates = known.ToDictionary(each => each.Server, each => each.Load.RequestsPerSecond),
            Notes = notes,
            IsByWatches = sort == "watches",
        };
    }

    /// <summary>Packets per second since the previous sample; null without one, and after a restart.</summary>
    public double? RateOf(SurveyedServer server, TopSample? before) => Rate(
        before?.State.Servers.FirstOrDefault(each => each.Name == server.Name)?.Received, server.Received, before);

    /// <summary>The clients with their rates, in the order for display.</summary>
    public IEnumerable<(ShellConnection Client, double? Rate)> Busiest(TopSample? before)
    {
        var earlier = (before?.Clients ?? []).ToLookup(each => (each.Server, each.Address));
        return from client in Clients
               let then = earlier[(client.Server, client.Address)].FirstOrDefault()
               let rate = client.Rate ?? Rate(then?.Received, client.Received, before)
               orderby IsByWatches ? client.Watches : rate ?? 0 descending, client.Received descending
               select (client, rate);
    }

    private double? Rate(long? then, long? now, TopSample? before) =>
        now >= then ? (now - then) / (At - before!.At).TotalSeconds : null;
}
