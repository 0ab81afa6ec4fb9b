using Quoll.Client;
using Stat = Quoll.Protocol.Records.Stat;

namespace Quoll.Cli;

/// <summary>
/// A child that is created between the listing of its parent and the change of the parent's ACL can get the old ACL,
/// from its client or from <c>inheritAcls</c>. This finds such children for <c>setAcl -R</c> and <c>moveacl</c>, and
/// changes them, too.
/// </summary>
/// <param name="invocation">The command, which fails if the children cannot be checked.</param>
/// <param name="client">Its client.</param>
/// <param name="change">Changes the ACL of a znode. Returns its stat, or null if nothing was changed.</param>
internal sealed class LateChildren(Invocation invocation, ZooKeeperClient client, Func<string, Task<Stat?>> change)
{
    private const int AtOnce = 1000;

    /// <param name="path">A znode whose ACL was changed.</param>
    /// <param name="listed">Its <c>pzxid</c> when its children were listed.</param>
    /// <param name="changed">Its stat after the change. Later children have inherited the new ACL.</param>
    public async Task ChangeAsync(string path, long listed, Stat changed)
    {
        var parents = new Stack<(string Path, long Listed, Stat Changed)>([(path, listed, changed)]);
        while (parents.TryPop(out var parent))
        {
            if (parent.Changed.NumChildren == 0 || parent.Changed.Pzxid == parent.Listed)
                continue;
            try
            {
                foreach (var (child, created) in await FindAsync(parent.Path, parent.Listed, parent.Changed.Pzxid))
                {
                    // One multi may have created it together with its own children.
                    if (await change(child) is { } stat)
                        parents.Push((child, created - 1, stat));
                }
            }
            catch (NoAuthException)
            {
                invocation.Console.Error(
                    $"The children of {parent.Path} changed while this command ran, and you do not have permission to "
                    + "check them. New ones may have inherited the old ACL. Run the command again as the superuser.");
                invocation.ExitCode = ExitCode.Refused;
            }
        }
    }

    private async Task<List<(string Path, long Created)>> FindAsync(string parent, long after, long until)
    {
        var late = new List<(string, long)>();
        foreach (var names in ((await client.TryGetChildrenAsync(parent, invocation.Stop))?.Names ?? []).Chunk(AtOnce))
        {
            var paths = Array.ConvertAll(names, name => Subtree.Join(parent, name));
            var stats = await Task.WhenAll(paths.Select(path => client.ExistsAsync(path, invocation.Stop).AsTask()));
            foreach (var (path, stat) in paths.Zip(stats))
            {
                if (stat is { Czxid: var created } && created > after && created <= until)
                    late.Add((path, created));
            }
        }

        return late;
    }
}
