using System.Net;
using System.Text.Json;
using Quoll.Core;
using Quoll.Core.Election;
using Quoll.Server.Config;
using Quoll.Server.Status;
using static Quoll.Admin.Commands.AdminCommands;

namespace Quoll.Admin.Commands;

/// <summary>The commands of the admin server about the ensemble.</summary>
internal static class EnsembleView
{
    public static Func<Utf8JsonWriter, string?> Leader(Introspection about, QuorumSettings config)
    {
        var leads = about.State == ServerState.Leading;
        var leader = leads ? config.ServerId : about.Follows;
        if (leader is not { } id || config.Ensemble is not { } ensemble)
            return _ => "server is not initialized";
        return Fields(json =>
        {
            json.WriteBoolean("is_leader", leads);
            json.WriteNumber("leader_id", id);
            json.WriteString("leader_ip", ensemble.Members.GetValueOrDefault(id)?.Addresses[0].Host ?? "");
        });
    }

    public static Func<Utf8JsonWriter, string?> Observers(Introspection about)
    {
        var observers = about.Leader?.Observers ?? [];
        var count = about.Leader is null ? about.SyncedObservers ?? 0 : observers.Count;
        return Fields(json =>
        {
            json.WriteNumber("synced_observers", count);
            json.WriteStartArray("observers");
            foreach (var observer in observers)
            {
                json.WriteStartObject();
                json.WriteNumber("sid", observer);
                json.WriteEndObject();
            }

            json.WriteEndArray();
        });
    }

    public static Func<Utf8JsonWriter, string?> Voters(QuorumSettings config) => Fields(json =>
    {
        json.WriteStartObject("current_config");
        var members = config.Ensemble?.Members.Values ?? [];
        foreach (var member in members.Where(member => !member.IsObserver).OrderBy(member => member.Id))
        {
            json.WriteStartObject($"{member.Id}");
            WriteAll(json, "server_addresses", member.Addresses.Select(address => $"{address.Host}:{address.QuorumPort}"));
            WriteAll(json, "election_addresses", member.Addresses.Select(address => $"{address.Host}:{address.ElectionPort}"));
            json.WriteString("client_address", member.ClientPort is { } port ? $"{member.ClientHost ?? "0.0.0.0"}:{port}" : "");
            json.WriteString("learner_type", "participant");
            json.WriteEndObject();
        }

        json.WriteEndObject();
    });

    private static void WriteAll(Utf8JsonWriter json, string name, IEnumerable<string> texts)
    {
        json.WriteStartArray(name);
        foreach (var text in texts)
            json.WriteStringValue(text);
        json.WriteEndArray();
    }

    /// <summary>Writes this server's role, addresses and last transaction.</summary>
    public static string? WriteState(Utf8JsonWriter json, ServerStatus status, QuorumSettings config, IReadOnlyList<IPEndPoint> bound)
    {
        if (config.Ensemble is not null)
        {
            json.WriteNumber("myid", config.ServerId);
            json.WriteBoolean("is_leader", status.State == ServerState.Leading);
            WriteAddresses(json, "quorum_address", config.Self.Addresses.Select(address => $"{address.Host}:{address.QuorumPort}"));
            WriteAddresses(json, "election_address", config.Self.Addresses.Select(address => $"{address.Host}:{address.ElectionPort}"));
            json.WriteString("client_address", bound is [var first, ..] ? $"{first}" : "");
            json.WriteString("last_zxid", $"{status.LastProcessed}");
            json.WriteNumber("zab_epoch", status.LastProcessed.Epoch);
            json.WriteNumber("zab_counter", status.LastProcessed.Value & uint.MaxValue);
        }

        json.WriteBoolean("voting", config.Ensemble is not null && !config.Self.IsObserver);
        json.WriteString("zabstate", config.Ensemble is null ? "" : MonitorReport.PeerState(status).Split(' ')[^1]);
        return null;
    }

    private static void WriteAddresses(Utf8JsonWriter json, string name, IEnumerable<string> addresses)
    {
        string[] all = [.. addresses];
        json.WriteStartObject(name);
        json.WriteString("one", all[0]);
        WriteAll(json, "all_addresses", all);
        json.WriteEndObject();
    }
}
