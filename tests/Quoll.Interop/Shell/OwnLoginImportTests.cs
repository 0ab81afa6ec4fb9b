using System.Security.Cryptography;
using System.Text;
using Quoll.Interop.Backups;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Shell;

/// <summary><c>import --overwrite</c> fails if an ACL that stays admits a writer other than the caller.</summary>
[Trait("server", "Quoll")]
public sealed class OwnLoginImportTests
{
    [Theory]
    [InlineData("job:now:cdrwa", "staging:a:cdrwa", 0)]
    [InlineData("job:now:cdrw", "staging:a:cdrwa", 0)]
    [InlineData("job:now:cdrwa other:b:w", "staging:a:cdrwa", 1)]
    [InlineData("job:now:cdrwa job:leaked:w", "staging:a:cdrwa", 1)]
    [InlineData("job:now:cdrwa", "job:next:cdrwa", 1)]
    [InlineData("job:now:cdrwa ip:127.0.0.1:w", "staging:a:cdrwa", 1)]
    public async Task Only_the_callers_exact_login_is_excused(string existing, string imported, int code)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        var shell = new InProcessShell(server.Address)
        {
            Input = $$"""{"path":"","data":"new","acl":"{{AclOf(imported)}}"}""",
        };
        await shell.DoAsync($"create /settings old {AclOf(existing)}");

        var import = await shell.RunAsync("import /settings --overwrite --auth digest:job:now");

        Assert.True(import.Code == code, import.Errors);
        Assert.Equal("new", (await shell.DoAsync("get /settings")).Output.Trim());
    }

    private static string AclOf(string writers) =>
        string.Join(',', writers.Split(' ').Select(EntryOf).Prepend("world:anyone:r"));

    private static string EntryOf(string writer) => writer.Split(':') is [not "ip" and var user, var word, var rights]
        ? $"digest:{user}:{HashOf($"{user}:{word}")}:{rights}"
        : writer;

#pragma warning disable CA5350 // ZooKeeper's default algorithm.
    private static string HashOf(string login) => Convert.ToBase64String(SHA1.HashData(Encoding.UTF8.GetBytes(login)));
#pragma warning restore CA5350
}
