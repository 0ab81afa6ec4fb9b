namespace Quoll.Server.Config;

/// <summary>A setting with its canonical key. For a Java property, the file may be a variable of the environment.</summary>
internal sealed record Setting(string Key, string Value, string? File, int? Line)
{
    public bool FromCommandLine { get; init; }

    public bool IsJavaProperty { get; init; }

    /// <summary>The file names the key with <c>zookeeper.</c>, so Apache's server ignores the line.</summary>
    public bool HasPrefix { get; init; }
}

/// <summary>The result of reading a configuration: the effective settings, the configuration or all its errors, and the warnings.</summary>
internal sealed class ConfigReport
{
    public ServerConfig? Config { get; set; }

    public IReadOnlyList<Setting> Given { get; set; } = [];

    public List<ConfigProblem> Errors { get; } = [];

    public List<ConfigProblem> Warnings { get; } = [];

    public Setting? Find(string key) => Given.FirstOrDefault(setting => setting.Key == key);

    public void Error(ConfigProblem problem) => Errors.Add(problem);

    public void Error(Setting at, string message) => Errors.Add(Problem(at, message));

    public void Warn(Setting at, string message) => Warnings.Add(Problem(at, message));

    private static ConfigProblem Problem(Setting at, string message) =>
        new(at.FromCommandLine ? $"--set {message}" : message, at.Key, at.File, at.Line);
}
