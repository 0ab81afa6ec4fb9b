using Quoll.Client;
using Quoll.Protocol;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli.Shell;

/// <summary>What an import does with znodes that already exist.</summary>
internal enum ExistingZnodes
{
    Refuse,
    Skip,
    SetData,
    SetDataAndNarrowAcl,
    SetDataAndAcl,
}

/// <summary>Writes an export to the servers.</summary>
internal sealed class ArchiveImport(Invocation invocation, ZooKeeperClient client, ExistingZnodes existing)
{
    private const int MaxAsked = 256;
    private const int MaxAskedBytes = 4 << 20;

    /// <summary>Overrides <see cref="ZnodeCopy.MaxGap"/>.</summary>
    public int? MaxGap { get; init; }

    /// <summary>Returns the number of znodes in the export.</summary>
    public async Task<int> RunAsync(SortedArchive archive, string root)
    {
        var mayExist = await ExistsAsync(root);
        if (mayExist && existing == ExistingZnodes.Refuse)
        {
            await RefuseExistingAsync(archive);
            mayExist = false;
        }

        var targets = mayExist
            ? LookUpAllAsync(archive)
            : archive.ReadAsync(invocation.Stop).Select(line => new Target(line, Exists: false));
        var count = 0;
        await Copying.RunAsync(invocation, root, async writer =>
        {
            if (existing == ExistingZnodes.SetDataAndNarrowAcl)
                writer.OnAclRefused = path => ReportKept(path, "you may not change it.");
            await foreach (var target in targets)
            {
                var znode = target.Line.Znode;
                if (!target.Exists)
                    await writer.CreateAsync(MaxGap is { } gap ? znode with { MaxGap = gap } : znode);
                else if (existing != ExistingZnodes.Skip)
                    await OverwriteAsync(writer, target);
                invocation.Console.Progress(++count, "znodes read");
            }
        });
        return count;
    }

    private static bool Grants(IReadOnlyList<AclEntry> acl, AclEntry wanted) => acl
        .Where(entry => entry.Scheme == "world" || (entry.Scheme, entry.Id) == (wanted.Scheme, wanted.Id))
        .Aggregate(Permissions.None, (granted, entry) => granted | entry.Permissions)
        .HasFlag(wanted.Permissions);

    private async Task RefuseExistingAsync(SortedArchive archive)
    {
        if (await LookUpAllAsync(archive).FirstOrDefaultAsync(target => target.Exists, invocation.Stop) is { } first)
        {
            throw new ShellException(
                $"Node already exists: {first.Line.Znode.Path}\n"
                + "Use --overwrite to set its data, or --skip to leave it.");
        }
    }

    private async Task OverwriteAsync(SubtreeWriter writer, Target target)
    {
        var (path, data, acl) = target.Line.Znode;
        await writer.SetAsync(path, data ?? []);
        if (existing == ExistingZnodes.SetData || target.Acl?.SequenceEqual(acl) == true)
            return;
        if (WhyAclIsKept(target) is { } why)
            ReportKept(path, why);
        else
            writer.SetAcl(path, acl);
    }

    private string? WhyAclIsKept(Target target) => target switch
    {
        { Line.HasAcl: false } => "the file has none for it.",
        _ when existing == ExistingZnodes.SetDataAndAcl => null,
        { Acl: null } => "you may not read it.",
        _ when target.Acl.Any(ZnodeCopy.IsHidden) => "you may not change it.",
        _ when target.Line.Znode.Acl.All(entry => Grants(target.Acl, entry)) => null,
        _ => "the one in the file grants more. Use --acls replace to set it.",
    };

    private void ReportKept(string path, string why) =>
        invocation.Console.Note($"The ACL of {path} was left unchanged: {why}");

    // Pipelines the requests, within a limit on their number and on the data that waits for them.
    private async IAsyncEnumerable<Target> LookUpAllAsync(SortedArchive archive)
    {
        var (asked, bytes) = (new List<Task<Target>>(), 0L);
        await foreach (var line in archive.ReadAsync(invocation.Stop))
        {
            asked.Add(LookUpAsync(line));
            bytes += line.Znode.Data?.Length ?? 0;
            if (asked.Count < MaxAsked && bytes < MaxAskedBytes)
                continue;
            foreach (var target in await Task.WhenAll(asked))
                yield return target;
            (asked, bytes) = ([], 0);
        }

        foreach (var target in await Task.WhenAll(asked))
            yield return target;
    }

    private async Task<Target> LookUpAsync(ArchivedZnode line)
    {
        var target = new Target(line, await ExistsAsync(line.Znode.Path));
        var needsAcl = existing is ExistingZnodes.SetDataAndNarrowAcl or ExistingZnodes.SetDataAndAcl;
        try
        {
            return target.Exists && needsAcl
                ? target with { Acl = (await client.GetAclAsync(line.Znode.Path, invocation.Stop)).Entries }
                : target;
        }
        catch (NoAuthException)
        {
            return target;   // the user may still have permission to write
        }
    }

    private async Task<bool> ExistsAsync(string path)
    {
        try
        {
            return await client.ExistsAsync(path, invocation.Stop) is not null;
        }
        catch (NoAuthException)
        {
            return true;   // only a znode that exists has an ACL
        }
    }

    /// <summary>A line, and the znode that is now at its path. The ACL is null if it was not read.</summary>
    private sealed record Target(ArchivedZnode Line, bool Exists, IReadOnlyList<AclEntry>? Acl = null);
}
