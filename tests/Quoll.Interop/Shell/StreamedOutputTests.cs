using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Quoll.Cli;
using Quoll.Cli.Toolkit;
using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Shell;

/// <summary>Commands whose output goes to a pipe without a reader, to a full disk, or past a terminal.</summary>
public sealed class StreamedOutputTests(RecipeServers servers)
{
    private const int Depth = 300;

    [Theory]
    [InlineData("find /missing | true", 1)]
    [InlineData("export /missing | true", 1)]
    [InlineData("ls -R /missing | true", 1)]
    [InlineData("top | head -n 1", 0)]
    [InlineData("find /chain | head -n 1", 0)]
    [InlineData("tree /chain | head -n 1", 0)]
    [InlineData("ls -R /chain | head -n 1", 0)]
    [InlineData("export /chain | head -n 1", 0)]
    [InlineData("diff /chain /leaf | head -n 1", 1)]
    public async Task A_command_ends_with_the_reader_of_its_output(string pipeline, int code)
    {
        // A whole walk would take a minute, and fail at its last znode.
        var root = await CreateChainAsync(Depth, AclEntry.Open[0] with { Permissions = Permissions.Admin });
        await using var relay = new RelaySet { Delay = TimeSpan.FromMilliseconds(100) };

        var printed = await RunAsync(relay.To(await ServerAsync()) + root, pipeline);

        Assert.Equal($"exit {code}", printed[^1]);
        Assert.DoesNotContain(printed, line => line.Contains("permission", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_watch_without_a_reader_still_reports_a_server_that_does_not_answer()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();

        var printed = await RunAsync($"{silent.LocalEndpoint}", "addWatch /leaf --timeout 2s | true");

        Assert.Equal("exit 6", printed[^1]);
    }

    [Fact]
    public async Task A_watch_ends_with_its_reader()
    {
        var root = await CreateChainAsync(1, AclEntry.Open[0]);
        await using var client = await ZooKeeperClient.ConnectAsync(await ServerAsync() + root);

        var watching = RunAsync(await ServerAsync() + root, "addWatch /leaf | head -c 1 > /dev/null");

        // Nothing shows when the watch is set, so the changes go on until the command has ended.
        await Deadline.PollAsync(TimeSpan.FromMinutes(1), "the end of addWatch", async () =>
        {
            await client.PutAsync("/leaf", "changed");
            return watching.IsCompleted ? watching : null;
        });
        Assert.Equal("exit 0", (await watching)[^1]);
    }

    [Theory]
    [InlineData("export /chain -f \"$2\" | true; wc -l < \"$2\"", "6")]
    [InlineData("find /chain --name n --delete --yes 2>&1 | true; \"$0\" ls /chain --server \"$1\"", "[]")]
    [InlineData("diff /chain /chain/n | true; echo \"${PIPESTATUS[0]}\"", "1")]
    public async Task A_command_that_changes_or_decides_something_needs_no_reader(string script, string result)
    {
        var root = await CreateChainAsync(5, AclEntry.Open[0]);
        await using var relay = new RelaySet { Delay = TimeSpan.FromMilliseconds(50) };

        Assert.Equal([result, "exit 0"], await RunAsync(relay.To(await ServerAsync()) + root, script));
    }

    [Theory]
    [InlineData("export /leaf")]
    [InlineData("export /chain")]
    [InlineData("stat /leaf")]
    public async Task A_full_disk_gives_one_line_and_exit_code_1(string command)
    {
        var root = await CreateChainAsync(Depth, AclEntry.Open[0]);

        var printed = await RunAsync(await ServerAsync() + root, $"{command} > /dev/full");

        Assert.Equal(["No space left on device", "exit 1"], printed);
    }

    [Fact]
    public async Task The_listing_of_a_file_ends_without_a_reader()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, "snapCount=100");
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        for (var i = 0; i < Depth; i++)
            await client.CreateAsync($"/{i}");
        await server.StopAsync();
        var snapshot = new DirectoryInfo(server.VersionDirectory).GetFiles("snapshot.*").MaxBy(file => file.Length)!;

        string[][] lines =
        [
            ["log", server.VersionDirectory], ["snapshot", snapshot.FullName],
            ["toolkit", "log", Path.Combine(server.VersionDirectory, "log.1")],
            ["toolkit", "snapshot", snapshot.FullName],
        ];

        foreach (var words in lines)
        {
            using var output = new SlowWriter();
            var console = new ShellConsole(output, output, TextReader.Null, false) { HasLostItsReader = () => true };
            await using var shell = new ShellContext(new ShellSettings(), console);
            var root = new RootCommand { ToolkitCommand.Create(shell) };
            foreach (var command in FileCommands.All(shell))
            {
                shell.Settings.AddOutputTo(command);
                root.Subcommands.Add(command);
            }

            Assert.Equal(0, await Task.Run(() => CommandRunner.RunAsync(root, words, CancellationToken.None)));
            Assert.InRange(output.Lines, 0, 40);
        }
    }

    [Fact]
    public async Task Progress_goes_to_the_terminal_and_not_into_a_file_or_a_pipe()
    {
        var root = await servers.CreateRootAsync(ServerKind.Quoll, "progress");
        await using var client = await ZooKeeperClient.ConnectAsync(await ServerAsync() + root);
        await client.SyncAsync();
        var creates = Enumerable.Range(0, 1000).Aggregate(new Transaction(), (all, i) => all.Create($"/{i}"));
        await client.CommitAsync(creates);
        using var home = new TempDirectory();
        var quoll = $"{ServerCommand.QuollProgram} --server {await ServerAsync()}{root}";
        Prerequisites.Require("script");

        // script runs the commands in a terminal, and prints all that they write to it.
        var commands = $"{quoll} find / > {home.File("found")}; {quoll} du --depth 0 | cat > {home.File("used")}; "
            + $"{quoll} find / --name '*' --delete --yes 2> {home.File("errors")}";
        var shown = CommandRun.Of("script", "-qec", commands, "/dev/null").Success().Output;

        Assert.Equal(2, shown.AsSpan().Count("\r\e[K1000 znodes read\r\e[K"));
        Assert.Contains("Deleted 1000 znodes.", shown);
        Assert.Matches(@"\A(/\d*\n){1001}\z", await File.ReadAllTextAsync(home.File("found")));
        Assert.Matches(@"\A +0 bytes +1001 znodes  /\n\z", await File.ReadAllTextAsync(home.File("used")));
        Assert.Matches(@"\ATo undo this.*\n  quoll restore .*\n\z", await File.ReadAllTextAsync(home.File("errors")));
    }

    // Returns both outputs of a bash line that begins with a command of quoll, and then its exit code.
    private static async Task<string[]> RunAsync(string address, string line)
    {
        using var home = new TempDirectory();
        var script = $"exec 2>&1; \"$0\" --server \"$1\" {line}; echo \"exit ${{PIPESTATUS[0]}}\"";
        using var bash = ClientProgram.Start("bash", "-c", script, ServerCommand.QuollProgram, address, home.File("f"));
        return [.. await bash.FinishAsync()];
    }

    private async Task<string> ServerAsync() => (await servers.ServerAsync(ServerKind.Quoll)).Address;

    // Creates /leaf, and /chain/n/n and so on. A walk needs a round trip for each level.
    private async Task<string> CreateChainAsync(int depth, AclEntry last)
    {
        var root = await servers.CreateRootAsync(ServerKind.Quoll, "chain");
        await using var client = await ZooKeeperClient.ConnectAsync(await ServerAsync() + root);
        var (creates, path) = (new Transaction().Create("/leaf"), "/chain");
        for (var level = 0; level < depth; level++, path += "/n")
            creates.Create(path);
        await client.CommitAsync(creates.Create(path, default, new CreateOptions { Acl = [last] }));
        return root;
    }

    // Stands for a long file.
    private sealed class SlowWriter : StringWriter
    {
        public int Lines { get; private set; }

        public override void WriteLine(string? value)
        {
            Thread.Sleep(200);
            Lines++;
        }
    }
}
