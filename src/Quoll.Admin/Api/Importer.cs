using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Quoll.Admin.Http;
using Quoll.Admin.Shapes;
using Quoll.Tools.Subtrees;

namespace Quoll.Admin.Api;

/// <summary>The parameters of an import.</summary>
/// <param name="Overwrite">The parts of existing znodes that are set.</param>
/// <param name="Mode">Whether the import writes.</param>
/// <param name="Planned">The digest that the plan must have; null for any plan.</param>
internal sealed record ImportQuery(Overwrite Overwrite, ImportMode Mode, string? Planned)
{
    /// <exception cref="ApiException">A parameter is invalid.</exception>
    public static ImportQuery Read(IQueryCollection query)
    {
        // A dry run has no parameter of its own, because a server that did not know that parameter would write.
        var (existing, mode) = query["existing"].ToString() switch
        {
            ("skip" or "replace") and var chosen => (chosen, ImportMode.Write),
            "plan-skip" => ("skip", ImportMode.DryRun),
            "plan-replace" => ("replace", ImportMode.DryRun),
            "plan" => ("replace", ImportMode.Undecided),
            _ => throw ApiException.BadRequest("existing: expected skip, replace, plan, plan-skip or plan-replace."),
        };
        var overwrite = (existing, query["acls"].ToString()) switch
        {
            ("skip", "") => Overwrite.Nothing,
            ("skip", _) => throw ApiException.BadRequest(
                "The parameter 'acls' cannot be combined with existing=skip, which leaves existing znodes unchanged."),
            (_, "") => Overwrite.DataAndNarrowerAcl,
            (_, "keep") => Overwrite.Data,
            (_, "replace") => Overwrite.DataAndAcl,
            _ => throw ApiException.BadRequest("acls: expected keep or replace."),
        };
        return new(overwrite, mode, query["planned"]);
    }
}

internal enum ImportMode
{
    Write,
    DryRun,

    /// <summary>A dry run of replacing the existing znodes or, if that is refused, of skipping them.</summary>
    Undecided,
}

/// <summary>Pairs the znodes of an export with the present ones. <see cref="RestorePlan"/> decides all ACLs.</summary>
internal sealed class Importer(LocalClients clients, ZnodeReader znodes, ZnodeWriter writer)
{
    /// <summary>Creates the znodes of an export and the parents of its root, as far as they do not exist.</summary>
    public async Task<ImportedAnswer> RunAsync(
        Caller caller, string root, TextReader lines, ImportQuery query, CancellationToken stop)
    {
        var rules = new RestoreRules(RestoreKind.Import, query.Overwrite) { OmittedUsers = OmittedUsers.KeepNamed };
        var archive =
            await ArchiveLine.ReadAllAsync(lines, root, stop, () => rules = rules with { RootIsClosed = true });
        var pairs = await PairAsync(caller, root, archive, rules.Overwrite);
        var missing = pairs.Count(pair => pair.Now is null);
        var different = pairs.Count(pair => pair.Now is { HasOtherData: true });
        var replaced = rules.Overwrite == Overwrite.Nothing ? 0 : different;
        var answer = new ImportedAnswer(missing, replaced, pairs.Count - missing - different, different - replaced);
        try
        {
            var isDryRun = query.Mode != ImportMode.Write;
            var restored = await writer.RestoreAsync(caller, root, pairs, rules, isDryRun, stop, Check);
            return answer with { Plan = restored.Plan };
        }
        catch (ApiException e) when (query.Mode == ImportMode.Undecided && different > 0)
        {
            var skipping = rules with { Overwrite = Overwrite.Nothing };
            var rest = await writer.RestoreAsync(caller, root, pairs, skipping, isDryRun: true, stop, Check);
            return answer with { Plan = [.. rest.Plan, $"The import cannot replace the existing znodes: {e.Message}"] };
        }

        void Check(IEnumerable<string> plan)
        {
            var text = string.Join('\n', [$"{missing} {different} {replaced} {pairs.Count}", .. plan]);
            answer = answer with { Planned = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text))) };
            if (query.Planned is not null && query.Planned != answer.Planned)
            {
                throw ApiException.Changed(
                    "The znodes or their ACLs have changed since the plan was shown. Nothing was written. "
                    + "Check the new plan.");
            }
        }
    }

    private async Task<List<ZnodePair>> PairAsync(
        Caller caller, string root, List<ArchivedZnode> archive, Overwrite overwrite)
    {
        var (target, pairs) = (new ImportTarget(znodes, caller.Identities), new List<ZnodePair>());
        archive.InsertRange(0, archive.Count > 0 ? await target.MissingParentsAsync(root) : []);
        foreach (var (znode, hasAcl) in archive)
        {
            var now = await znodes.CompareAsync(znode, caller.Identities);
            if (now is null || (now.HasOtherData && overwrite != Overwrite.Nothing))
                clients.RefuseLarge(znode.Path, znode.Data);
            pairs.Add(new ZnodePair(znode.Path, znode, now) { HasAcl = hasAcl });
        }

        await target.CheckParentsAsync(pairs);
        return pairs;
    }
}
