using System.Text;
using Quoll.Admin.Http;
using Quoll.Client;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Protocol;
using Quoll.Tools.Subtrees;

namespace Quoll.Admin.Api;

/// <summary>Checks the caller's permissions for an import or an undo, so that its plan promises no more.</summary>
internal sealed class ImportTarget(ZnodeReader znodes, ProvedIdentity[] identities)
{
    /// <summary>The missing znodes above a path, highest first. They name no ACL, and so get the default.</summary>
    public async Task<List<ArchivedZnode>> MissingParentsAsync(string path)
    {
        var missing = new List<ArchivedZnode>();
        while ((path = ZnodePath.ParentOf(path)) != "/" && !await znodes.ExistsAsync(path))
            missing.Insert(0, new(new ZnodeCopy(path, [], AclEntry.Open) { HasPlainName = true }, HasAcl: false));
        return missing;
    }

    /// <exception cref="ApiException">A new znode cannot be created below its parent.</exception>
    public async Task CheckParentsAsync(IReadOnlyList<ZnodePair> pairs)
    {
        var imported = pairs.ToDictionary(pair => pair.Path, StringComparer.Ordinal);
        var created = pairs.Where(pair => pair.Now is null).Select(pair => pair.Then!);
        foreach (var znode in created.DistinctBy(each => each.Parent, StringComparer.Ordinal))
        {
            // An import can give itself access to a parent from the file, if it may change that ACL.
            var parent = imported.GetValueOrDefault(znode.Parent);
            var needs = parent is null ? Permissions.Create : Permissions.Create | Permissions.Admin;
            if (parent is not { Now: null } && await znodes.AskAsync(about => WhyNot(about, znode, needs)) is { } why)
                throw why;
        }
    }

    /// <exception cref="ApiException">The caller may not change an existing znode as the plan says.</exception>
    public async Task CheckChangesAsync(IEnumerable<ZnodePair> pairs, RestorePlan plan)
    {
        foreach (var pair in pairs.Where(pair => pair is { Then.IsEphemeral: false, Now: not null }))
        {
            // An undo leaves ephemeral znodes alone.
            if (plan.Rules.Kind == RestoreKind.Undo && pair.Now!.Stat is { EphemeralOwner: not 0 })
                continue;
            if (plan.NeedsAclOf(pair.Path))
                await RequireAsync(pair.Path, Permissions.Admin, "the admin permission to change the ACL of");
            else if (plan.Rules.Overwrite != Overwrite.Nothing && pair.Now!.HasOtherData)
                await RequireAsync(pair.Path, Permissions.Write | Permissions.Admin, "permission to write");
        }
    }

    private async Task RequireAsync(string path, Permissions anyOf, string what)
    {
        if (await znodes.AskAsync(about => about.Tree.Find(Encoding.UTF8.GetBytes(path)) is > 0 and var node
            && !about.MayUse(node, anyOf, identities)))
        {
            throw ApiException.NoAuth($"You do not have {what} {path}. Nothing was written.");
        }
    }

    private ApiException? WhyNot(Introspection about, ZnodeCopy znode, Permissions needs) =>
        about.Tree.Find(Encoding.UTF8.GetBytes(znode.Parent)) switch
        {
            0 => ApiException.BadRequest(
                $"Cannot create {znode.Path}: its parent {znode.Parent} is neither in the file nor on the server."),
            var parent when !about.MayUse(parent, needs, identities) =>
                ApiException.NoAuth($"You do not have permission to create children of {znode.Parent}."),
            var parent when ZnodeReader.KindOf(about.Tree, parent) == "ephemeral" =>
                ApiException.BadRequest($"An ephemeral znode cannot have children: {znode.Parent}."),
            _ => null,
        };
}
