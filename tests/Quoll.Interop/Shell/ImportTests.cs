using Quoll.Interop.Packages;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Shell;

/// <summary>Scripts that import. In them, <c>q</c> is the program, with a chroot of its own.</summary>
[Trait("server", "Quoll")]
public sealed class ImportTests(RecipeServers servers)
{
    [Theory]
    [InlineData("ip:127.0.0.1:rwa", "world:anyone:r", "", false, "grants more", 1)]
    [InlineData("world:anyone:rwa", "world:anyone:cr", "", false, "grants more", 1)]
    [InlineData("world:anyone:rwa", "world:anyone:cdrwa", "--acls replace", false, "has no ACL")]
    [InlineData("world:anyone:rw", "world:anyone:r", "", false, "do not have permission to change", 1)]
    [InlineData("ip:127.0.0.1:rwa", "ip:127.0.0.1:rwa,ip:127.0.0.2:w", "", false, "grants more")]
    [InlineData("ip:127.0.0.1:rwa", "world:anyone:cdrwa", "", false, "has no ACL")]
    [InlineData("world:anyone:rwa", "ip:127.0.0.1:r", "", true, "changes from")]
    [InlineData("world:anyone:rwa", "ip:127.0.0.1:r", "--acls keep", false, "may grant read access")]
    [InlineData("ip:127.0.0.1:rwa", "world:anyone:r", "--acls replace", true, "changes from")]
    public async Task Overwriting_widens_an_ACL_only_on_request_and_names_those_that_it_leaves(
        string present, string exported, string options, bool isSet, string why, int code = 0)
    {
        var run = await RunAsync($"""
            q create /to old {present}
            q create /from new {exported}
            q create /expected new {(isSet ? exported : present)}
            q export /from | q import /to --overwrite {options} && code=0 || code=$?
            test $code = {code}
            q diff /to /expected
            """);

        Assert.Matches($"(?m)^(The|Warning: the) ACL of /to .*{why}", run.Errors);
        Assert.Equal(code == 1, run.Errors.Contains($"{present} can still change /to", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("id-0000002000", "q export /a | q import /b", 1)]
    [InlineData("id-0000002000", "q create /b; q export /a | q import /b --skip", 1)]
    [InlineData("0000002000", "unmarked | q import /b", 1)]
    [InlineData("0000002000", "unmarked | q import /b --max-gap 2000", 2001)]
    [InlineData("item-0000002000", "unmarked | q import /b", 2001)]
    [InlineData("template", "q create /b; q cp /a/template /b/0000002000", 1)]
    public async Task Only_sequence_numbers_advance_the_counter(string name, string copy, int next)
    {
        var run = await RunAsync($$"""
            unmarked() { q export /a | sed 's/,"sequential":false//'; }
            q create -p /a/{{name}}
            {{copy}}
            q create -s /b/
            """);

        Assert.EndsWith($"/b/{next:D10}\n", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Data_is_not_imported_below_an_ACL_that_stays_and_has_more_readers()
    {
        var run = await RunAsync("""
            q create /to old world:anyone:rwa
            q create /from secret ip:127.0.0.1:cdrwa
            q export /from | q import /to --overwrite || q get /to
            """);

        Assert.EndsWith("old", run.Output, StringComparison.Ordinal);
        Assert.Contains("expose its data to users who cannot read it", run.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/a")]
    [InlineData("/a -f /dev/stdout")]
    [InlineData("/missing")]
    public async Task Nothing_is_imported_from_an_export_that_fails(string arguments)
    {
        var run = await RunAsync($"""
            q create -p /a/first
            q create /a/second closed ip:192.0.2.1:r
            q export {arguments} | q import /b || q ls /
            """);

        Assert.EndsWith("[a]\n", run.Output, StringComparison.Ordinal);
        Assert.Contains("The export has failed", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_input_that_is_larger_than_the_heap_is_read_from_a_pipe_and_from_a_file()
    {
        var run = await RunAsync("""
            q create /a
            printf '{"path":"","data":"%050000d"}\n' {1..1000} > "$TMPDIR/export"
            export DOTNET_GCHeapHardLimit=2800000
            q import /a --skip -f "$TMPDIR/export"
            cat "$TMPDIR/export" | q import /b
            q get /b | tail -c 4
            """);

        Assert.EndsWith("1000", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_temporary_directory_is_named()
    {
        var run = await RunAsync("""folder=$TMPDIR; ! TMPDIR=$folder/missing q backup verify $folder""");

        Assert.Contains("Set TMPDIR", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_script_may_have_Latin_1_in_comments_but_not_in_data()
    {
        var run = await RunAsync("""
            printf '# Z\xfcrich\ncreate /a\ncreate /b Z\xfcrich\n' | q shell || q ls -R /
            """);

        Assert.Equal("Created /a\n/\n/a\n", run.Output);
        Assert.Contains("not UTF-8 in line 3", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_password_in_another_encoding_is_refused()
    {
        var run = await RunAsync("""
            ! q create --auth $'digest:ann:gr\xfcn' /a x auth::cdrwa
            q create --auth $'digest:ann:gr\xef\xbf\xbdn' /a x world:anyone:cdrwa
            """);

        Assert.Equal("Created /a\n", run.Output);
        Assert.Contains("--auth is not UTF-8", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_edit_keeps_a_byte_order_mark_and_refuses_another_encoding()
    {
        var run = await RunAsync("""
            q create --bytes hex /a efbbbf610a62
            EDITOR=true q edit /a
            printf 'a\n\xfc' > $TMPDIR/saved
            ! EDITOR="cp $TMPDIR/saved" q edit /a
            cmp $TMPDIR/saved $TMPDIR/quoll-edit-*/data
            printf '\xff\xfec\0' > $TMPDIR/saved
            EDITOR="cp $TMPDIR/saved" q edit /a
            q get --bytes hex /a
            """);

        Assert.Equal("Created /a\nNothing was changed.\n/a was set.\nefbbbf63\n", run.Output);
        Assert.Contains("not UTF-8 in line 2", run.Errors, StringComparison.Ordinal);
    }

    private async Task<PackagingScript> RunAsync(string script)
    {
        using var home = new TempDirectory();
        var root = await servers.CreateRootAsync(ServerKind.Quoll, "import");
        var address = (await servers.ServerAsync(ServerKind.Quoll)).Address;
        var run = await PackagingScript.RunAsync(
            new("bash", ["-ec", $$"""q() { "$0" "$@"; }; {{script}}""", ServerCommand.QuollProgram])
            {
                Environment = { ["QUOLL_SERVER"] = address + root, ["TMPDIR"] = home.Path },
            });
        run.Success();
        return run;
    }
}
