namespace Quoll.Tools.Survey;

/// <summary>Where and how a member is asked.</summary>
internal sealed record MemberRoute(ClientAddresses Addresses, ServerQuestions Questions)
{
    /// <summary>Why the member cannot be asked, if <see cref="Addresses"/> has no address for it.</summary>
    public string Obstacle { get; init; } = Addresses.WhyUnknown;

    /// <summary>False if a healthy member may fail to answer, for example because it refuses the caller.</summary>
    public bool TrustsSilence { get; init; } = true;
}
