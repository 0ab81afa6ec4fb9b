using Quoll.Server.Config;

namespace Quoll.Tests.Server.Config;

/// <summary>Gives each test its own directory with a zoo.cfg.</summary>
public abstract class ConfigScratch : IDisposable
{
    protected ConfigScratch()
    {
        Root = Directory.CreateTempSubdirectory("quoll-config-").FullName;
        DataDir = Path.Combine(Root, "data");
        CfgPath = Path.Combine(Root, "zoo.cfg");
    }

    protected string Root { get; }

    protected string DataDir { get; }

    protected string CfgPath { get; }

    public void Dispose()
    {
        Directory.Delete(Root, recursive: true);
        GC.SuppressFinalize(this);
    }

    /// <summary>Escapes the paths below <see cref="Root"/> for a zoo.cfg, a JAAS file or JSON.</summary>
    protected string EscapePaths(string text) => Portability.EscapePaths(text, Root);

    protected void WriteConfig(string text) => File.WriteAllText(CfgPath, EscapePaths(text));

    internal ConfigReport ReadText(string text, params (string Key, string Value)[] sets)
    {
        WriteConfig(text);
        return ServerConfigReader.Read(CfgPath, [.. sets.Select(set => KeyValuePair.Create(set.Key, set.Value))]);
    }

    /// <summary>Reads a valid file of two lines, with the given ones from line 3 on.</summary>
    internal ConfigReport ReadWith(params string[] lines) =>
        ReadText($"dataDir={DataDir}\nclientPort=2181\n{string.Join('\n', lines)}\n");

    internal ServerConfig Good(params string[] lines)
    {
        var result = ReadWith(lines);
        Assert.Empty(result.Errors);
        return result.Config!;
    }

    internal ConfigProblem OnlyError(params string[] lines)
    {
        var result = ReadWith(lines);
        Assert.Null(result.Config);
        return Assert.Single(result.Errors);
    }

    internal ConfigProblem OnlyWarning(params string[] lines)
    {
        var result = ReadWith(lines);
        Assert.Empty(result.Errors);
        return Assert.Single(result.Warnings);
    }
}
