using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Protocol.Platform;
using Quoll.Tools.Subtrees;
using Stat = Quoll.Protocol.Records.Stat;

namespace Quoll.Cli;

/// <summary>Commands that create and set znodes.</summary>
internal static class WriteCommands
{
    public const string DashAdvice = "Put -- before data that may begin with a dash.";

    public static IEnumerable<Command> All(ShellContext shell) =>
        [Put(shell), Create(shell), Set(shell), Multi(shell)];

    private static Command Put(ShellContext shell)
    {
        var (path, stat, file) = (ShellCommands.Path(shell), ShellCommands.StatFlag(), DataFile());
        var data = ShellCommands.Last<string?>("data", $"The data; by default standard input. {DashAdvice}");
        var acl = ShellCommands.Value<string?>(
            "--acl", "The ACL of a new znode, such as world:anyone:r,auth::cdrwa. An existing ACL stays.", "entries");
        var help = "Store data in a znode; create the znode and its parents if they are missing.\n"
            + "quoll put /app/config on\nquoll put /app/flags -- \"$FLAGS\"";
        return shell.Define("put", help, async invocation =>
        {
            var bytes = await ReadRequiredAsync(invocation, data, invocation.Get(file), invocation.Bytes);
            var entries = invocation.Get(acl) is { } given ? AclText.Parse(given) : null;
            var client = await invocation.ConnectAsync();
            var stored = await client.PutAsync(invocation.Get(path), bytes, entries, invocation.Stop);
            ShowStat(invocation, stored, stat);
        }, path, data, acl, stat, file);
    }

    private static void ShowStat(Invocation invocation, Stat stat, Option<bool> isWanted) => invocation.Show(
        () => invocation.Get(isWanted) ? StatText.Write(stat) : "", () => new JsonObject { JsonAnswer.Stat(stat) });

    private static Command Create(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        var data = ShellCommands.Last<string?>("data", $"The data. {DashAdvice}");
        var acl = ShellCommands.Last<string?>("acl", "ACL entries, for example world:anyone:r,auth::cdrwa.");
        var ephemeral = new Option<bool>("-e") { Description = "Ephemeral: deleted when this session ends." };
        var sequential = new Option<bool>("-s") { Description = "Sequential: append a sequence number to the name." };
        var container = new Option<bool>("-c") { Description = "Container: deleted once its last child is gone." };
        var ttl = new Option<long>("-t")
        {
            Description = "TTL: deleted if it has no children and is not modified for this long.",
            HelpName = "milliseconds",
        };
        var parents = new Option<bool>("-p") { Description = "Parents: create missing parents, too." };
        var file = DataFile();
        return shell.Define("create", "Create a znode.\nquoll create -p /workers/7 'host:port'", async invocation =>
        {
            var bytes = await ReadAsync(invocation, data, invocation.Get(file), invocation.Bytes);
            var options = new CreateOptions
            {
                IsDataNull = bytes is null,
                Mode = ModeOf(invocation.Get(ephemeral), invocation.Get(sequential), invocation.Get(container), invocation.Get(ttl) > 0),
                Ttl = TimeSpan.FromMilliseconds(invocation.Get(ttl)),
                Acl = invocation.Get(acl!) is { } entries ? AclText.Parse(entries) : null,
                CreatesParents = invocation.Get(parents),
            };
            var client = await invocation.ConnectAsync();
            var at = invocation.Get(path);
            var made = await CreateAsync(client, at, bytes ?? [], options, invocation);
            invocation.Show(
                $"Created {made.Path}", "", () => new JsonObject { { "path", made.Path }, JsonAnswer.Stat(made.Stat) });
            if (invocation.Get(ephemeral) && shell.IsSingleCommand)
            {
                invocation.Console.Note($"Warning: {made.Path} is ephemeral, so it is deleted now, as this command "
                    + "ends. To keep it for longer, create it in quoll shell.");
            }
        }, path, data, acl, ephemeral, sequential, container, ttl, parents, file);
    }

    // The server names the requested path, although its parent is missing.
    private static async Task<CreateResult> CreateAsync(
        ZooKeeperClient client, string path, byte[] data, CreateOptions options, Invocation invocation)
    {
        try
        {
            return await client.CreateAsync(path, data, options, invocation.Stop);
        }
        catch (NoNodeException e) when (!invocation.Shell.IsZkCli && path.LastIndexOf('/') is > 0 and var slash)
        {
            throw new ShellException($"{Errors.Explain(e, client)}\n{path[..slash]} is missing. Use -p to create it.");
        }
        catch (ZooKeeperException e)
            when (e.Error == ErrorCode.Unimplemented && options.HasTtl && !invocation.Shell.IsZkCli)
        {
            throw new ShellException(
                $"{Errors.Explain(e, client)}\nFor -t, the servers need extendedTypesEnabled=true.");
        }
    }

    public static Option<string?> DataFile() =>
        ShellCommands.Value<string?>("--file", "Read the data from this file; - is standard input.", "file", "-f");

    // In a job without input, "set /a $UNSET" must not erase the data.
    public static async Task<byte[]> ReadRequiredAsync(
        Invocation invocation, Argument<string?> data, string? file, ByteFormat format)
    {
        var text = invocation.Parsed.GetValue(data);
        var isPiped = (text ?? file) is null && Console.IsInputRedirected && !invocation.Shell.IsInteractive;
        var bytes = await ReadAsync(invocation, data, isPiped ? "-" : file, format);
        return bytes is null || (bytes is [] && (isPiped || text == "-"))
            ? throw new UsageException("The data is missing: pass it as an argument, with --file, or on standard "
                + "input. To store empty data, pass '' or use --file.")
            : bytes;
    }

    private static async Task<byte[]?> ReadAsync(
        Invocation invocation, Argument<string?> data, string? file, ByteFormat format)
    {
        var text = invocation.Parsed.GetValue(data);
        if (file is not null && text is not null)
            throw new UsageException("The data is given twice: as an argument, and by --file.");
        if (invocation.Shell.IsInteractive && file == "-")
            throw new UsageException("At the prompt, --file cannot read from standard input.");

        // At the prompt, - is data, as in zkCli: the prompt itself reads standard input.
        var source = text == "-" && invocation.Shell.IsSingleCommand && DashMeansInput(invocation, data) ? text : file;
        if (source is null)
            return text is null ? null : ZnodeBytes.Read(text, format);
        if (source != "-" && Directory.Exists(source))
            throw new ShellException($"{source} is a folder, but --file needs a file.");
        await using var stream = source == "-" ? Console.OpenStandardInput() : File.OpenRead(source);
        using var read = new MemoryStream();
        await stream.CopyToAsync(read, invocation.Stop);
        return format == ByteFormat.Text ? read.ToArray() : ZnodeBytes.Read(Encoding.UTF8.GetString(read.ToArray()).Trim(), format);
    }

    // Scripts pipe data into "put -- PATH -". So after --, a dash is data only if there is no pipe or file to read.
    private static bool DashMeansInput(Invocation invocation, Argument<string?> data)
    {
        var word = invocation.Parsed.GetResult(data)?.Tokens[0];
        var place = invocation.Parsed.Tokens.SkipWhile(each => each.Type != TokenType.DoubleDash).ToList()
            .FindIndex(each => ReferenceEquals(each, word));
        if (place < 0)
            return true;
        var isNullDevice = FileIdentity.OfDescriptor(0) is { } input && input == FileIdentity.Of("/dev/null");
        if (isNullDevice || !Console.IsInputRedirected)
            return false;

        // In "put PATH -- $VALUE", the -- is there only to protect the value.
        if (place == 1)
        {
            throw new UsageException("The dash after -- may be the data, or may stand for standard input. To read the "
                + "input, pass --file -. To store a dash, add < /dev/null.");
        }

        invocation.Console.Note("Warning: the data - stands for standard input. To store a dash, add < /dev/null.");
        return true;
    }

    private static CreateMode ModeOf(bool ephemeral, bool sequential, bool container, bool ttl) =>
        (ephemeral, sequential, container, ttl) switch
        {
            (_, true, true, _) or (true, _, true, _) => throw new UsageException(
                "-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential."),
            (true, _, _, true) => throw new UsageException("TTLs cannot be used with Ephemeral znodes"),
            (_, _, true, true) => throw new UsageException("TTLs cannot be used with Container znodes"),
            (true, true, _, _) => CreateMode.EphemeralSequential,
            (true, _, _, _) => CreateMode.Ephemeral,
            (_, _, true, _) => CreateMode.Container,
            (_, true, _, true) => CreateMode.PersistentSequentialTtl,
            (_, true, _, _) => CreateMode.PersistentSequential,
            (_, _, _, true) => CreateMode.PersistentTtl,
            _ => CreateMode.Persistent,
        };

    private static Command Set(ShellContext shell)
    {
        var (path, stat, version) = (ShellCommands.Path(shell), ShellCommands.StatFlag(), ShellCommands.Version());
        var data = ShellCommands.Last<string?>("data", $"The data; by default standard input. {DashAdvice}");
        var file = DataFile();
        var base64 = new Option<bool>("-b") { Description = "The data is base64." };
        return shell.Define("set", "Set the data of a znode.\nquoll set -v 3 /app/config on", async invocation =>
        {
            var format = invocation.Get(base64) ? ByteFormat.Base64 : invocation.Bytes;
            var bytes = await ReadRequiredAsync(invocation, data, invocation.Get(file), format);
            var (client, at) = (await invocation.ConnectAsync(), invocation.Get(path));
            ShowStat(invocation, await client.SetAsync(at, bytes, invocation.Get(version), invocation.Stop), stat);
        }, path, data, stat, version, base64, file);
    }

    private static Command Multi(ShellContext shell)
    {
        var operations = new Argument<string[]>("operation")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = "An operation, such as 'create /a data', 'set /b data [version]', "
                + "'delete /c [version]' or 'check /d [version]'.",
        };
        var help = "Run several operations in one transaction.\nquoll multi 'check /lock 0' 'set /data new'";
        return shell.Define("multi", help, async invocation =>
        {
            var transaction = new Transaction();
            foreach (var operation in invocation.Get(operations))
            {
                var words =
                    LineWords.Split(operation).Select((word, at) => at == 1 ? shell.WorkingPath.Resolve(word) : word);
                Append(transaction, [.. words], invocation.Bytes);
            }

            var results = await (await invocation.ConnectAsync()).CommitAsync(transaction, invocation.Stop);
            invocation.Show(
                () => $"{results.Length} operations were carried out",
                () => JsonAnswer.Array(results, result => result.Stat is { } stat
                    ? new JsonObject { { "path", result.Path }, JsonAnswer.Stat(stat) }
                    : new JsonObject { { "path", result.Path } }));
        }, operations);
    }

    private static void Append(Transaction transaction, IReadOnlyList<string> words, ByteFormat format)
    {
        _ = words switch
        {
            ["create", var path] => transaction.Create(path, default, new() { IsDataNull = true }),
            ["create", var path, var data] => transaction.Create(path, ZnodeBytes.Read(data, format)),
            ["set", var path, var data] => transaction.Set(path, ZnodeBytes.Read(data, format)),
            ["set", var path, var data, var version] => transaction.Set(path, ZnodeBytes.Read(data, format), Number(version)),
            ["delete", var path] => transaction.Delete(path),
            ["delete", var path, var version] => transaction.Delete(path, Number(version)),
            ["check", var path] => transaction.Check(path),
            ["check", var path, var version] => transaction.Check(path, Number(version)),
            _ => throw new UsageException($"'{string.Join(' ', words)}' is not an operation: expected create, set, delete or check."),
        };
    }

    private static int Number(string text) => int.TryParse(text, out var number)
        ? number
        : throw new UsageException($"'{text}' is not a version. Put quotes around a path or data with spaces.");
}
