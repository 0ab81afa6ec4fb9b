using System.CommandLine;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli;

/// <summary><c>quoll import</c>: creates the znodes of an export, unless a line is wrong or a znode is in the way.</summary>
internal static class ImportCommand
{
    public static Command Create(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        var file = new Option<FileInfo?>("--file", "-f") { Description = "Input file; by default standard input." };
        var overwrite = new Option<bool>("--overwrite")
        {
            Description =
                "Overwrite the data of existing znodes. Also replace their ACLs, unless that would grant more access.",
        };
        var acls = ShellCommands.Value<string?>(
            "--acls",
            "With --overwrite: 'keep' leaves the ACLs of existing znodes unchanged; "
            + "'replace' applies the file's ACLs, even if they grant more access.",
            "keep|replace");
        acls.AcceptOnlyFromAmong("keep", "replace");
        var skip = new Option<bool>("--skip") { Description = "Leave existing znodes unchanged." };
        var maxGap = ShellCommands.Value<int?>(
            "--max-gap",
            "Largest gap in sequence numbers to fill. Import fills a gap by creating and deleting temporary znodes, "
            + "so that new sequential znodes sort after the imported ones.",
            "number");
        var counters = Copying.CountersOption();
        return shell.Define("import", "Create the znodes of an exported file.\nquoll import /copy -f app.jsonl", async invocation =>
        {
            var existing = (invocation.Get(overwrite), invocation.Get(acls)) switch
            {
                (true, "keep") => Overwrite.Data,
                (true, "replace") => Overwrite.DataAndAcl,
                (true, _) => Overwrite.DataAndNarrowerAcl,
                (false, null) => Overwrite.Nothing,
                _ => throw new UsageException("--acls needs --overwrite."),
            };
            if (invocation.Get(maxGap) is < 0 or > SequenceCounters.MaxSteps)
                throw new UsageException($"--max-gap must be between 0 and {SequenceCounters.MaxSteps}.");
            var (client, root) = (await invocation.ConnectAsync(), invocation.Get(path));
            using var archive = new SortedArchive(root, invocation.Console.Note);
            if (invocation.Get(file) is { } source)
                await archive.LoadAsync(source, invocation.Stop);
            else
                await archive.LoadAsync(invocation.Console.Input, invocation.Stop);
            var refusesExisting = existing == Overwrite.Nothing && !invocation.Get(skip);
            var rules = new RestoreRules(RestoreKind.Import, existing)
            {
                MaxGap = invocation.Get(maxGap),
                RootIsClosed = archive.RootIsClosed,
                IgnoresSourceCounters = invocation.Get(counters) == Copying.Children,
                OmittedUsers =
                    existing == Overwrite.DataAndNarrowerAcl ? OmittedUsers.ReportWriters : OmittedUsers.Ignore,
                Remedy = "To write the remaining znodes, correct the cause and "
                    + $"repeat the import{(refusesExisting ? " with --skip, which skips existing znodes" : "")}. "
                    + "Use the same login, or another that has the needed permissions, such as the superuser.",
            };
            var count = await new ArchiveImport(invocation, client, archive).RunAsync(root, rules, refusesExisting);
            invocation.Show(() => $"{count} znodes were read", () => count);
        }, path, file, overwrite, acls, skip, maxGap, counters);
    }
}
