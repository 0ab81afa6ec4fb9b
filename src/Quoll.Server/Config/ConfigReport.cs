namespace Quoll.Server.Config;

/// <summary>How firmly a setting applies, from the weakest to the strongest.</summary>
internal enum Standing
{
    /// <summary>It does not reach the server, and may belong to another program.</summary>
    Foreign,

    /// <summary>It does not reach the server, although it seems to be meant for it.</summary>
    Missed,

    /// <summary>It applies if nothing else sets its key.</summary>
    Fallback,
    IgnoredByApache,

    /// <summary>It depends on a condition or a command in a script.</summary>
    Doubtful,
    Certain,
}

/// <summary>A setting with its canonical key. For a Java property, the file may be a variable of the environment.</summary>
internal sealed record Setting(string Key, string Value, string? File, int? Line)
{
    /// <summary>
    /// From <c>--set</c>, or from the application that embeds the server. Only the latter has a file.
    /// </summary>
    public bool IsOverride { get; init; }

    public bool IsJavaProperty { get; init; }

    public Standing Standing { get; private init; } = Standing.Certain;

    /// <summary>Explains a lower standing to the operator.</summary>
    public string? Reason { get; private init; }

    public Setting As(Standing standing, string? reason) => this with { Standing = standing, Reason = reason };
}

/// <summary>The result of reading a configuration: the effective settings, the configuration or all its errors, and the warnings.</summary>
internal sealed class ConfigReport
{
    public ServerConfig? Config { get; set; }

    /// <summary>The settings of all sources, including those that do not apply.</summary>
    public IReadOnlyList<Setting> Stated { get; set; } = [];

    public IReadOnlyList<Setting> Given { get; set; } = [];

    public List<ConfigProblem> Errors { get; } = [];

    public List<ConfigProblem> Warnings { get; } = [];

    public Setting? Find(string key) => Given.FirstOrDefault(setting => setting.Key == key);

    public void Error(ConfigProblem problem) => Errors.Add(problem);

    public void Error(Setting at, string message) => Add(at, message, isError: true);

    public void DirectoryError(Setting at, string directory, string message) =>
        Errors.Add(ProblemAt(at, message) with { Directory = directory });

    public void Warn(Setting at, string message) => Add(at, message, isError: false);

    public void Add(Setting at, string message, bool isError) =>
        (isError ? Errors : Warnings).Add(ProblemAt(at, message));

    private static ConfigProblem ProblemAt(Setting at, string message) => new(
        at is { IsOverride: true, File: null } ? $"--set {message}" : message, at.Key, at.File, at.Line);
}
