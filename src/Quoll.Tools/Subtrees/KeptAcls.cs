using Quoll.Client;
using Quoll.Protocol;

namespace Quoll.Tools.Subtrees;

/// <summary>The part of a <see cref="RestorePlan"/> that finds unwanted entries in the ACLs that stay.</summary>
internal sealed class KeptAcls(RestoreRules rules)
{
    private const int MaxListed = 40;

    public List<string> Warnings { get; } = [];

    /// <summary>One of these entries makes the restore a failure.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>The caller's logins, which are no unwanted writers.</summary>
    public IReadOnlyList<Identity> Logins { get; set; } = [];

    /// <summary>The entries that let somebody change a znode, although the source's ACL does not.</summary>
    public List<AclEntry> UnwantedWriters(ZnodeCopy then, IReadOnlyList<AclEntry>? now)
    {
        if (rules.OmittedUsers != OmittedUsers.ReportWriters)
            return [];

        // The source may replace the very password with which the caller has logged in.
        var own = Logins.Select(login => new AclEntry(Permissions.All, login.Scheme, login.User))
            .Where(login => !then.Acl.Any(entry => AclSets.HasOtherPassword(entry, login)));
        return AclSets.Surplus(now ?? [], [.. then.Acl, .. own], Permissions.All & ~Permissions.Read)
            .FindAll(entry => !TemporaryAcls.IsRandom(entry));
    }

    public void Add(ZnodeCopy then, IReadOnlyList<AclEntry>? now, List<AclEntry> left)
    {
        if (UnwantedWriters(then, now) is [_, ..] writers)
        {
            Warn(
                $"Users who match {AclSets.Describe(writers)} can still change {then.Path}, "
                + "although the ACL in the imported file does not allow that. To accept the existing ACL, repeat "
                + "the import with --acls keep. To apply the file's ACL, use --acls replace.",
                isFailure: true);
        }
        else if (left.Count > 0)
        {
            var isHarmless = left.TrueForAll(TemporaryAcls.IsRandom);
            var command = rules.Kind == RestoreKind.Undo ? "restore" : "import";
            Warn(
                $"{then.Path} has the ACL entry {AclSets.Describe(left)}, probably left by an interrupted copy, import "
                + "or restore. These commands add a temporary entry while they write. "
                + (isHarmless ? "The entry is harmless, as it matches no user. " : "")
                + $"An administrator of the znode can remove the entry with setAcl, or with quoll {command} "
                + "--overwrite if the source names that znode's ACL.",
                isFailure: left.Exists(IsOpenToOthers) && rules.Overwrite != Overwrite.Data);
        }
    }

    // Only a command that overwrites adds more than the needed permissions, so no other is the repeat of that command.
    private bool IsOpenToOthers(AclEntry left) => left.Scheme is "ip" or "world"
        && (left.Permissions == TemporaryAcls.Needed || rules.Overwrite != Overwrite.Nothing);

    // The first failure is always listed.
    private void Warn(string warning, bool isFailure)
    {
        if (Warnings.Count < MaxListed || (isFailure && !HasFailed))
            Warnings.Add(warning);
        else if (Warnings.Count == MaxListed)
            Warnings.Add("Further ACL warnings are omitted.");
        HasFailed |= isFailure;
    }
}
