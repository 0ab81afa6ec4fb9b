using System.Globalization;

namespace Quoll.Differential.Running;

/// <summary>The tester's state of one session slot on one server.</summary>
internal sealed class SlotState
{
    public RawClient? Connection { get; set; }

    public long SessionId { get; set; }

    public byte[] Password { get; set; } = new byte[16];
}

/// <summary>One of the two servers, with its own state in a sequence: zxids, session ids and connections.</summary>
internal sealed class Side(string name, Endpoint endpoint, string root)
{
    private readonly Dictionary<long, string> _sessions = [];

    public string Name { get; } = name;

    public Endpoint Endpoint { get; } = endpoint;

    public string Root { get; } = root;

    public long BaseZxid { get; set; }

    /// <summary>The number of nodes at the start of the sequence. Earlier sequences may have left some.</summary>
    public int BaseNodes { get; set; }

    public SlotState Control { get; } = new();

    public SlotState[] Slots { get; } = [new(), new(), new(), new()];

    /// <summary>All sessions that this sequence opened. They are closed at its end, so that none expires during a later one.</summary>
    public Dictionary<long, byte[]> Opened { get; } = [];

    public SlotState this[int slot] => slot < 0 ? Control : Slots[slot];

    /// <summary>Returns the session's ordinal on this server, because ids differ between servers.</summary>
    public string Session(long id)
    {
        if (id == 0)
            return "0";

        return _sessions.TryGetValue(id, out var known) ? known : string.Create(CultureInfo.InvariantCulture, $"unknown-0x{id:x}");
    }

    public void Learn(long id, byte[] password)
    {
        _sessions.TryAdd(id, string.Create(CultureInfo.InvariantCulture, $"S{_sessions.Count}"));
        Opened[id] = password;
    }

    /// <summary>
    /// Returns a zxid relative to the start of the sequence. Values up to 0 have a meaning in the protocol, and stay as they are. Older
    /// zxids depend on the server's history, and are only "old".
    /// </summary>
    public string Zxid(long zxid)
    {
        if (zxid <= 0)
            return zxid.ToString(CultureInfo.InvariantCulture);

        return zxid <= BaseZxid ? "old" : string.Create(CultureInfo.InvariantCulture, $"+{zxid - BaseZxid}");
    }
}
