using Quoll.Interop.Packages;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Manual;

/// <summary><c>output.py</c>, which compares the output on a page with what the commands print.</summary>
public sealed class OutputTests
{
    [Theory]
    [InlineData("2 znodes were restored", "0 znodes were restored")]
    [InlineData("timeout=60", "timeout=30")]
    [InlineData("timeout=60\n...", "timeout=600")]
    [InlineData("...\n2 znodes were restored", "12 znodes were restored")]
    [InlineData("Server 2 leads, at zk2:2181.", "Server 3 leads, at zk3:2181.")]
    [InlineData("serves at 127.0.0.1:2181", "serves at 127.0.0.1:2182")]
    [InlineData("set version 1, 6 bytes: second", "set version 2, 6 bytes: second")]
    [InlineData("create 5 bytes: first", "create 0 bytes: first")]
    [InlineData("7 digests compared, 0 differ", "0 digests compared, 0 differ")]
    [InlineData("follower  0.0ms  1  5  0x0", "follower  0.0ms  1  6  0x0")]
    public async Task Another_count_or_value_is_reported_with_both_texts(string shown, string printed)
    {
        var report = await CompareAsync(shown, printed);

        Assert.Contains($"page.md:7 shows:\n{shown}\n", report, StringComparison.Ordinal);
        Assert.Contains($"printed:\n{printed}\n", report, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("2026-12-20 14:00:09Z   576 bytes  snapshot", "2027-01-03 08:15:00Z 1,204 bytes  snapshot")]
    [InlineData("as of 2026-12-20 14:02:12.664 +00:00 (zxid 0x8)", "as of 2027-01-03 08:15:00.001 +00:00 (zxid 0x1a)")]
    [InlineData("in aside.20261220-140526-356.", "in aside.20270103-081500-001.")]
    [InlineData("holds  ...:19899  0x1a  1 s", "holds  zk1:7  0x2b  2 min")]
    [InlineData("server 1: follower, process 19608", "server 1: leader, process 7")]
    [InlineData("_c_...-lock-0000000000, with the token 10.", "_c_5e-lock-0000000001, with the token 14.")]
    [InlineData("quoll-0.2.1003  0.0ms  1  5  0x0", "quoll-0.3.7 12.5ms  2  5  0x100000000")]
    [InlineData("tree_size_bytes 2121\nthe limit is 12035 MB", "tree_size_bytes 900\nthe limit is 752 MB")]
    [InlineData("...\nCreated /a\n...", "\u001b[1mCreated /a\u001b[0m\r\nBye\r")]
    public async Task Times_ids_sizes_and_versions_may_differ(string shown, string printed) =>
        Assert.Equal("", await CompareAsync(shown, printed));

    private static async Task<string> CompareAsync(string shown, string printed)
    {
        Prerequisites.Require("python3");
        using var files = new TempDirectory();
        File.WriteAllText(files.File("page.md:7"), $"{shown}\n");
        File.WriteAllText(files.File("printed"), $"{printed}\n");
        var script = $"{PackagingScript.Source}/tests/Quoll.Interop/Manual/output.py";
        var run = await PackagingScript.RunAsync(
            new("python3", [script, files.File("page.md:7"), files.File("printed")]));
        return run.Success();
    }
}
