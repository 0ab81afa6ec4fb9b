using Quoll.Cli.Shell;
using Quoll.Client;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;

namespace Quoll.Cli.Members;

/// <summary>The sentence on top of the console's first page: whether the ensemble works, and how many more servers may fail.</summary>
internal static class EnsembleHeadline
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Returns null if the ensemble configuration can't be read.</summary>
    /// <param name="invocation">The command.</param>
    /// <param name="asked">The answers of the servers that the user has named.</param>
    public static async Task<Headline?> ReadAsync(Invocation invocation, AskedServer[] asked)
    {
        if (asked is [{ Mode: "standalone" } alone])
            return Headline.Of([ServerAnswer.Of(alone, null)], null);
        if (!asked.Any(server => server.Serves) && asked.Any(server => server.IsMute))
        {
            return new Headline(
                "fault", "None of these servers has reported its state. A port with TLS needs --client-configuration.");
        }

        if (!asked.Any(server => server.Serves))
            return new Headline("fault", "None of these servers serves clients. More than half of the voters must run.");
        if (Headline.OfSeveralLeaders(asked.Count(server => server.Mode == "leader")) is { } several)
            return several;
        var serving = asked.Where(server => server.Serves).Select(server => server.Server);
        var options = invocation.Shell.Settings.Client(invocation.Parsed) with
        {
            ConnectionString = string.Join(',', serving),
            RequestTimeout = Timeout,
        };
        try
        {
            await using var client = await ZooKeeperClient.ConnectAsync(options, invocation.Stop);
            if (MemberChange.Parse(await client.GetConfigAsync(invocation.Stop)) is not { } list)
                return null;
            var answers = await new MemberStates(invocation).AskAsync([.. list.Members.Values]);
            return answers.Count < list.Members.Count
                ? Headline.Partly
                : Headline.Of([.. answers.Select(each => ServerAnswer.Of(each.Value, each.Key))], list);
        }
        catch (ZooKeeperException)
        {
            return null;   // without a session, or without the right to read the list, nothing certain can be said
        }
    }
}
