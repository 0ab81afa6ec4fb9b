using Quoll.Core;

namespace Quoll.Server.Status;

/// <summary>The label in metrics and the text in the log for each reason to close connections at an election.</summary>
internal static class Fallbacks
{
    public static string Explain(Fallback reason) => Of(reason).Text;

    public static IEnumerable<(string Label, long Count)> Labelled(long[] counts) =>
        Enum.GetValues<Fallback>().Select(reason => (Of(reason).Label, counts[(int)reason]));

#pragma warning disable CS8524 // A default case would hide the reasons that have none of their own.
    private static (string Label, string Text) Of(Fallback reason) => reason switch
    {
        Fallback.Timeout => ("timeout", "there is no leader yet, and they need time to find another server"),
        Fallback.HistoryReplaced => ("history_replaced", "this server's history is truncated, replaced or read again"),
        Fallback.SameEpoch => ("same_epoch", "this server has lost its leader, and rejoins it"),
        Fallback.MovesNotLogged => ("moves_not_logged", "a leader was Apache's, or has keepConnections=false"),
        Fallback.ConfigChanged => ("config_changed", "the ensemble configuration has changed without a transaction"),
        Fallback.BufferFull => ("buffer_full", "too many replies and events have waited for them"),
        Fallback.ExtensionsEnded => ("extensions_ended", "the new leader lacks clickHouseExtensions=true"),
    };
#pragma warning restore CS8524
}
