using System.CommandLine;
using System.Security.Cryptography.X509Certificates;
using Quoll.Cli;
using Quoll.Cli.Init;
using Quoll.Server.Tls;
using Quoll.Testing;

namespace Quoll.Tests.Cli;

/// <summary>A temporary folder in which a test runs <c>quoll init</c>.</summary>
public abstract class InitScratch : IDisposable
{
    private protected static readonly string[] First = ["--servers", "zk1,zk2,zk3", "--clients", "app"];

    // The command syncs each file and its folder. On a disk, that takes most of a test's time.
    private static readonly string Parent = Directory.Exists("/dev/shm") ? "/dev/shm" : Path.GetTempPath();

    private protected string Home { get; } =
        Directory.CreateDirectory(Path.Combine(Parent, $"quoll-init-{Path.GetRandomFileName()}")).FullName;

    private protected DateTimeOffset Now { get; set; } = DateTimeOffset.UtcNow;

    private protected string Root => Path.Combine(Home, "it's $new");

    public void Dispose()
    {
        Directory.Delete(Home, recursive: true);
        GC.SuppressFinalize(this);
    }

    // Each server's list and the folder's own must agree.
    private protected bool IsRevoked(X509Certificate2 certificate) => Files("revoked-certificates")
        .Select(file => certificate.NotBefore < RevokedList.Read(file).CutoffOf(certificate.Subject))
        .Distinct().Single();

    private protected void Edit(string name, string from, string to) =>
        File.WriteAllText(At(name), File.ReadAllText(At(name)).Replace(from, to, StringComparison.Ordinal));

    private protected string At(string name) => Path.GetFullPath(name, Root);

    private protected X509Certificate2 Pem(string name) => X509Certificate2.CreateFromPemFile(At(name));

    private protected IEnumerable<string> Files(string pattern) =>
        Directory.GetFiles(Root, pattern, SearchOption.AllDirectories).Order();

    private protected Dictionary<string, string> Contents() =>
        Files("*").ToDictionary(file => file, file => Convert.ToBase64String(File.ReadAllBytes(file)));

    private protected List<string> ChangedSince(Dictionary<string, string> before) =>
        [.. before.Except(Contents()).Select(file => Path.GetFileName(file.Key)).Distinct().Order()];

    private protected List<X509Certificate2> Certificates() =>
    [
        .. Files("server.pem").Concat(Files("client.pem")).Select(Pem),
        .. Files("client.p12").Zip(Files("password"), (store, password) =>
            X509CertificateLoader.LoadPkcs12FromFile(store, File.ReadAllText(password).Trim())),
    ];

    private protected string Run(int expected, params string[] words)
    {
        using var output = new StringWriter();
        var shell = new ShellContext(new ShellSettings(), new ShellConsole(output, output, TextReader.Null, false));
        var root = new RootCommand { InitCommand.Create(shell, new TestClock(Now)) };
        var code = new ParsedLine(root, ["init", Root, .. words]).Result.Invoke();
        Assert.True(code == expected, $"{string.Join(' ', words)}: exit code {code}\n{output}");
        return output.ToString();
    }
}
