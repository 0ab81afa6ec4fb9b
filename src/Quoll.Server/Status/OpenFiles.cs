using Quoll.Protocol.Platform;

namespace Quoll.Server.Status;

/// <summary>The number of open files and sockets of this process, and its limit; -1 if the system does not report them.</summary>
internal readonly record struct OpenFiles(int Open, long Max)
{
    public static OpenFiles Count() => new(SystemFacts.CountOpenFiles(), SystemFacts.MaxOpenFiles());
}
