using System.Text.Json;
using System.Text.Json.Serialization;

namespace Quoll.Orleans;

/// <summary>A row of the membership table, with the property names of Orleans' own provider for ZooKeeper.</summary>
internal sealed record SiloJson(
    SiloAddressJson? SiloAddress, string HostName, string SiloName, SiloStatus Status, int ProxyPort, DateTime StartTime,
    SuspicionJson?[]? SuspectTimes, string? RoleName, int UpdateZone, int FaultZone)
{
    public static byte[] Write(MembershipEntry entry) => JsonSerializer.SerializeToUtf8Bytes(
        new SiloJson(
            new(entry.SiloAddress.ToParsableString()), entry.HostName, entry.SiloName, entry.Status, entry.ProxyPort, entry.StartTime,
            entry.SuspectTimes?.Select(vote => new SuspicionJson(new(vote.Item1.ToParsableString()), vote.Item2)).ToArray(),
            entry.RoleName, entry.UpdateZone, entry.FaultZone),
        SiloJsonContext.Default.SiloJson);

    public static byte[] WriteHeartbeat(MembershipEntry entry) =>
        JsonSerializer.SerializeToUtf8Bytes(entry.IAmAliveTime, SiloJsonContext.Default.DateTime);

    /// <exception cref="InvalidDataException">The znodes are not a row.</exception>
    public static MembershipEntry Read(string path, byte[] row, byte[]? heartbeat)
    {
        try
        {
            var silo = JsonSerializer.Deserialize(row, SiloJsonContext.Default.SiloJson) ?? throw new FormatException(
                "Its data is the JSON value null.");
            return new MembershipEntry
            {
                SiloAddress = SiloAddressJson.Read(silo.SiloAddress),
                HostName = silo.HostName,
                SiloName = silo.SiloName,
                Status = silo.Status,
                ProxyPort = silo.ProxyPort,
                StartTime = silo.StartTime,
                SuspectTimes = silo.SuspectTimes?.Select(vote => Tuple.Create(SiloAddressJson.Read(vote?.Voter), vote!.Time)).ToList(),
                RoleName = silo.RoleName,
                UpdateZone = silo.UpdateZone,
                FaultZone = silo.FaultZone,
                IAmAliveTime = JsonSerializer.Deserialize(
                    heartbeat ?? throw new FormatException("Its child IAmAlive is missing."), SiloJsonContext.Default.DateTime),
            };
        }
        catch (Exception e) when (e is JsonException or FormatException)
        {
            throw new InvalidDataException(
                $"{path} is not a valid Orleans membership row: {e.Message} Stop that silo, and delete the znode.", e);
        }
    }
}

/// <summary>A silo's address: <c>10.0.0.1:11111@generation</c>.</summary>
internal sealed record SiloAddressJson([property: JsonPropertyName("SiloAddress")] string? Text)
{
    public static SiloAddress Read(SiloAddressJson? address) =>
        SiloAddress.FromParsableString(address?.Text ?? throw new FormatException("An address is missing."));
}

/// <summary>One silo's vote that another is dead.</summary>
internal sealed record SuspicionJson(
    [property: JsonPropertyName("Item1")] SiloAddressJson? Voter, [property: JsonPropertyName("Item2")] DateTime Time);

[JsonSourceGenerationOptions(UseStringEnumConverter = true)]
[JsonSerializable(typeof(SiloJson))]
internal sealed partial class SiloJsonContext : JsonSerializerContext;
