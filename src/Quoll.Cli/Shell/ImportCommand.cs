using System.CommandLine;
using Quoll.Client;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli.Shell;

/// <summary><c>quoll import</c>: creates the znodes of an export, unless a line is wrong or a znode is in the way.</summary>
internal static class ImportCommand
{
    private const int MaxAsked = 256;

    public static Command Create(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        var file = new Option<FileInfo?>("--file", "-f") { Description = "Input file; by default standard input." };
        var overwrite = new Option<bool>("--overwrite") { Description = "Set the data of znodes that exist, and the ACLs in the file." };
        var skip = new Option<bool>("--skip") { Description = "Leave znodes unchanged that exist already." };
        return shell.Define("import", "Create the znodes of an exported file.\nquoll import /copy -f app.jsonl", async invocation =>
        {
            var (client, root) = (await invocation.ConnectAsync(), invocation.Get(path));
            using var source = invocation.Get(file) is { } from ? StrictText.Open(from.OpenRead()) : null;
            var archive = await ArchiveLine.ReadAllAsync(source ?? invocation.Console.Input, root, invocation.Stop);
            var existing = await FindExistingAsync(client, root, archive, invocation.Stop);
            if (existing.Count > 0 && !invocation.Get(overwrite) && !invocation.Get(skip))
            {
                var first = archive.Find(line => existing.Contains(line.Znode.Path))!.Znode.Path;
                throw new ShellException($"Node already exists: {first}\nUse --overwrite to set its data, or --skip to leave it.");
            }

            await Copying.RunAsync(invocation, root, async writer =>
            {
                var count = 0;
                foreach (var line in archive)
                {
                    if (!existing.Contains(line.Znode.Path))
                        await writer.CreateAsync(line.Znode);
                    else if (invocation.Get(overwrite))
                        await OverwriteAsync(client, writer, line, invocation.Stop);
                    invocation.Console.Progress(++count, "znodes read");
                }
            });
            invocation.Show(() => $"{archive.Count} znodes were read", () => archive.Count);
        }, path, file, overwrite, skip);
    }

    // A line without an ACL must not open a protected znode.
    private static async Task OverwriteAsync(ZooKeeperClient client, SubtreeWriter writer, ArchivedZnode line, CancellationToken stop)
    {
        var (path, data, acl) = line.Znode;
        await writer.SetAsync(path, data ?? []);
        if (line.HasAcl && !acl.SequenceEqual((await client.GetAclAsync(path, stop)).Entries))
            writer.SetAcl(path, acl);
    }

    private static async Task<HashSet<string>> FindExistingAsync(
        ZooKeeperClient client, string root, List<ArchivedZnode> archive, CancellationToken stop)
    {
        var existing = new HashSet<string>();
        if (!await ExistsAsync(root))
            return existing;
        foreach (var paths in archive.Select(line => line.Znode.Path).Chunk(MaxAsked))
        {
            var answers = await Task.WhenAll(paths.Select(ExistsAsync));
            existing.UnionWith(paths.Where((_, index) => answers[index]));
        }

        return existing;

        async Task<bool> ExistsAsync(string path)
        {
            try
            {
                return await client.ExistsAsync(path, stop) is not null;
            }
            catch (NoAuthException)
            {
                return true;   // only a znode that exists has an ACL
            }
        }
    }
}
