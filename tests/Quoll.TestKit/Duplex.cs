using System.IO.Pipelines;

namespace Quoll.TestKit;

/// <summary>The ends of two pipes, used as one connection.</summary>
internal sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;
