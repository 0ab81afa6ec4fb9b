namespace Quoll.Recipes.Barriers;

/// <summary>The znodes by which a group gathers, and the size at which it is complete.</summary>
/// <param name="Path">The parent of the members' znodes.</param>
/// <param name="Mark">The name of the child that marks the group as complete.</param>
/// <param name="Size">The number of members that completes the group.</param>
/// <param name="IsLimit">True if a member that arrives too late waits for the next group. Otherwise, it belongs to the complete group
/// too.</param>
internal sealed record GatheringPlan(string Path, string Mark, int Size, bool IsLimit)
{
    /// <summary>The transaction that completes a group checks all members, and must fit into one request.</summary>
    public const int MaxMembers = 5000;

    /// <summary>The child that stores the group's size.</summary>
    public const string SizeName = "num";

    public string MarkPath => $"{Path}/{Mark}";

    /// <summary>The members among the children, ordered by name, as other clients order them too.</summary>
    public string[] MembersOf(IEnumerable<string> children)
    {
        string[] members = [.. children.Where(name => name != Mark && !(IsLimit && name == SizeName))];
        members.AsSpan().Sort(string.CompareOrdinal);
        return members;
    }

    /// <summary>Decides what a member does next.</summary>
    /// <param name="children">The children of <see cref="Path"/>.</param>
    /// <param name="own">The member's name.</param>
    /// <param name="isMarked">True if the mark exists.</param>
    /// <param name="roster">The members that the mark lists, if it lists any.</param>
    public GatheringStep Decide(IEnumerable<string> children, string own, bool isMarked, string[]? roster)
    {
        var members = MembersOf(children);
        if (!members.Contains(own))
            return new GatheringStep(GatheringMove.JoinAnew, members);
        if (isMarked && (roster is null || roster.Contains(own)))
            return new GatheringStep(GatheringMove.Enter, members);
        if (isMarked && members.FirstOrDefault(name => roster!.Contains(name)) is { } other)
            return IsLimit ? new(GatheringMove.WaitForMember, members, other) : new(GatheringMove.Enter, members);

        // There is no mark, or only one of a group whose members are all gone.
        return new GatheringStep(members.Length >= Size ? GatheringMove.Complete : GatheringMove.WaitForMark, members);
    }
}

internal enum GatheringMove
{
    /// <summary>The member's own znode is gone.</summary>
    JoinAnew,

    /// <summary>The group is complete, and the member belongs to it.</summary>
    Enter,

    /// <summary>Enough members have arrived: create the mark.</summary>
    Complete,

    /// <summary>Wait until another member creates the mark.</summary>
    WaitForMark,

    /// <summary>Wait until a member of the previous group is gone.</summary>
    WaitForMember,
}

/// <param name="Move">The member's next step.</param>
/// <param name="Members">The members that exist.</param>
/// <param name="Other">The member to wait for.</param>
internal readonly record struct GatheringStep(GatheringMove Move, string[] Members, string? Other = null);
