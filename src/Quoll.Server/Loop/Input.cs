namespace Quoll.Server.Loop;

internal enum InputKind
{
    Client,
    Synced,
    Tick,
    Ask,
    LinkReceived,
    LinkSending,
    LinkSent,
    LinkEnded,
}

/// <summary>An event for the peer.</summary>
internal readonly record struct Input(InputKind Kind, object? Subject = null, long Value = 0);
