using Quoll.Differential.Comparing;

namespace Quoll.Differential;

/// <summary>The address of a server.</summary>
public sealed record Endpoint(string Host, int Port)
{
    public override string ToString() => $"{Host}:{Port}";
}

/// <summary>The settings of a run.</summary>
public sealed record DifferentialOptions(Endpoint Left, Endpoint Right)
{
    public ServerKind LeftIs { get; init; }

    public ServerKind RightIs { get; init; }

    public int Seed { get; init; } = 1;

    /// <summary>The number of the first sequence; a sequence depends on the seed and its number alone.</summary>
    public int First { get; init; }

    public int Sequences { get; init; } = 100;

    /// <summary>Ops in a sequence.</summary>
    public int Length { get; init; } = 40;

    /// <summary>Whether several ops of a session are sent in one write.</summary>
    public bool Pipeline { get; init; }

    /// <summary>Whether some sessions are left to expire. Needs servers whose minimum session timeout is a fraction of a second.</summary>
    public bool Expire { get; init; }

    /// <summary>Whether a server is a member of an ensemble, so that reads may be stale and barriers need a sync.</summary>
    public bool Ensemble { get; init; }

    /// <summary>
    /// The password of the super user, if both servers have one. With it, the tester can delete all that a sequence creates.
    /// </summary>
    public string? Super { get; init; }

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The number of differing sequences after which the run stops.</summary>
    public int MaxDifferences { get; init; } = 1;

    /// <summary>The number of runs that may be used to find a shorter sequence with the same difference.</summary>
    public int ShrinkRuns { get; init; } = 400;

    public bool Verbose { get; init; }

    /// <summary>Only print the requests.</summary>
    public bool ListOnly { get; init; }

    /// <summary>For a test of the tester: the last bit of the right server's replies to this request type is flipped.</summary>
    public int? CorruptRepliesTo { get; init; }
}

/// <summary>
/// The result of a run: a description of each sequence that differs repeatedly, and of those that differed only once. The numbers of
/// sequences and ops include the differing ones.
/// </summary>
public sealed record DifferentialReport(
    int Sequences,
    int Ops,
    IReadOnlyList<string> Differences,
    IReadOnlyList<string> Unstable)
{
    /// <summary>How often each kind of reply came, to see what the sequences cover.</summary>
    public required IReadOnlyDictionary<string, int> Mix { get; init; }
}
