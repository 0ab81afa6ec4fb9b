using Quoll.Interop.Manual;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Docs;

/// <summary>Makes an <c>appsettings.json</c> from a page's block, with a test's addresses and folders.</summary>
internal static class ShownSettings
{
    public const string Tasks = "docs/program/tasks.md";

    private const string LocalServer = "127.0.0.1:2181";
    private const string SecureServers = "zk1:2281,zk2:2281,zk3:2281";

    public static string For(ServerProcess server) =>
        Find(Tasks, LocalServer).Replace(LocalServer, server.Address, StringComparison.Ordinal);

    public static string For(InitEnsemble ensemble, string folder, string page = Tasks) => Find(page, SecureServers)
        .Replace(SecureServers, ensemble.Addresses, StringComparison.Ordinal)
        .Replace("/etc/app", folder, StringComparison.Ordinal);

    private static string Find(string page, string servers)
    {
        var blocks = new ManualPage(page, File.ReadAllText($"{SourceRoot.Directory}/{page}")).Blocks;
        var shown = Assert.Single(
            blocks, block => block.Language == "json" && block.Text.Contains(servers, StringComparison.Ordinal));
        return $"{{{shown.Text}}}";
    }
}
