namespace Quoll.Core.Zab;

/// <summary>A master's end of a learner's <see cref="LeaseLink"/>.</summary>
internal sealed record LeaseChannel(Link Link, PingLog Pings);
