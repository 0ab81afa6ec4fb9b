using Microsoft.Extensions.Hosting;
using Quoll.Server.Config;

namespace Quoll.Embedded;

/// <summary>
/// The defaults of an embedded server, and what it refuses although <c>quoll serve</c> would accept it.
/// </summary>
/// <param name="section">The application's settings.</param>
/// <param name="environment">The name of the host's environment, such as Development.</param>
internal sealed class EmbeddedSettings(SectionSettings section, string environment)
{
    private const string FileKey = "file";
    private const string AdminKey = "admin.enableServer";

    private static readonly Setting[] Defaults =
    [
        // Its port, 8080, is also that of ASP.NET Core in a container.
        Default(AdminKey, "false"),
        Default("nio.numSelectorThreads", "1"),
        Default("tickTime", "2000"),
        Default("initLimit", "10"),
        Default("syncLimit", "5"),
    ];

    private bool IsDevelopment => environment.Equals(Environments.Development, StringComparison.OrdinalIgnoreCase);

    /// <summary>The source reads the section again for each reload.</summary>
    public ConfigSource CreateSource()
    {
        var first = section[FileKey];
        return new ConfigSource(string.IsNullOrWhiteSpace(first) ? null : first.Trim(), file =>
        {
            List<ConfigProblem> errors = [];
            var settings = section.Read(errors).Where(setting => !IsFile(setting));
            return ServerConfigReader.ReadEmbedded(file, [.. Defaults, .. settings], (config, report) =>
            {
                report.Errors.AddRange(errors);
                CheckFile(first, report);
                CheckDeployment(config, report);
                CheckFeatures(config, report);
            });
        });
    }

    private static Setting Default(string key, string value) =>
        new Setting(key, value, "the defaults of an embedded server", null).As(Standing.Fallback, reason: null);

    private static bool IsFile(Setting setting) => setting.Key.Equals(FileKey, StringComparison.OrdinalIgnoreCase);

    // A template leaves an empty value for a variable that is not set. The file may be the one that asks for TLS.
    private void CheckFile(string? first, ConfigReport report)
    {
        if (first is not null && string.IsNullOrWhiteSpace(first))
            report.Error(Problem("file is empty. Name a zoo.cfg, or remove the key"));
        else if (section[FileKey] != first)
            report.Warnings.Add(Problem("file has changed, which needs a restart"));
    }

    private void CheckDeployment(ServerConfig config, ConfigReport report)
    {
        if (IsDevelopment || (config.File is not null && !File.Exists(config.File)))
            return;

        // With errors, the configuration may lack the members that the settings name.
        var namesMembers = report.Given.Any(set => EnsembleLines.IsOne(set.Key) || set.Key == "dynamicConfigFile");
        var hasMembers = config.Quorum.HasOthers || (namesMembers && report.Errors.Count > 0);
        if (!hasMembers && report.Find("standaloneEnabled") is not { Value: "true" })
        {
            report.Error(Problem(
                "there are no other members, so each copy of the application would grant the same lock. In the "
                + $"{environment} environment, list three or five members, such as \"server.1\": \"app1:2888:3888\". "
                + "If only one copy ever runs, set \"standaloneEnabled\": true. For a trial on this machine, set the "
                + "variable DOTNET_ENVIRONMENT=Development"));
        }

        if (config.File is null && report.Find("dataDir") is null)
        {
            // The default directory will not be used, so its errors would mislead.
            report.Errors.RemoveAll(error => error.Directory == config.Storage.DataDir);
            report.Error(Problem(
                $"dataDir is missing. In the {environment} environment, name a directory on a durable disk that a "
                + "deployment does not replace, such as \"dataDir\": \"/var/lib/quoll\""
                + (section.IsEmpty ? ". The section has no keys at all; check its name" : "")));
        }
    }

    private void CheckFeatures(ServerConfig config, ConfigReport report)
    {
        if (config.Listen.Port == 0 || config.Tls.Port == 0)
        {
            report.Error(Problem(
                "the port 0 is not supported, because the client needs the same port after a restart of the server. "
                + "Choose a number for clientPort or secureClientPort. In tests, use the package Quoll.Testing"));
        }

        if ((config.Sasl.Service ?? config.PeerLogin.Service ?? config.PeerLogin.Self) is not null)
        {
            report.Error(Problem(
                "Kerberos is not supported, because its settings apply to the whole process. Use TLS certificates or "
                + "passwords in place of Krb5LoginModule, or run the server with 'quoll serve'"));
        }

        if (report.Find("logLevel") is { } level)
            report.Warn(level, "logLevel has no effect in an application. Set Logging:LogLevel:Quoll.Server instead");
        if (report.Find(AdminKey) is { Standing: Standing.Fallback } && report.Find("admin.serverPort") is { } port)
            report.Warn(port, $"admin.serverPort has no effect: an embedded server also needs {AdminKey}=true");
    }

    private ConfigProblem Problem(string message) => new(message, null, section.Origin, null);
}
