using Quoll.Server.Config;

namespace Quoll.Cli;

/// <summary>Applies <c>clientConfigurationFile</c> to a command that was given a server's configuration.</summary>
internal static class ServerAccess
{
    /// <summary>Does nothing for backups, a data directory or a snapshot.</summary>
    public static string? Adopt(Invocation invocation, string source) =>
        File.Exists(source) && !Sources.IsSnapshot(source)
            ? Adopt(invocation, ServerConfigReader.ReadForTool(source, Environment.GetEnvironmentVariable).Config)
            : null;

    /// <summary>Makes the key's file and its server the defaults. Returns the address; null without the key.</summary>
    public static string? Adopt(Invocation invocation, ServerConfig? config)
    {
        var shell = invocation.Shell;
        if (config?.ClientConfigurationFile is not { } file || shell.IsInteractive || shell.Connected is not null)
            return null;
        shell.Settings.DefaultConfiguration = file;
        return shell.Settings.DefaultServer =
            invocation.Tls is null ? OwnAddress.Of(config) : OwnAddress.ForTls(config);
    }
}
