using Microsoft.Build.Framework;

namespace Quoll.Aliases;

/// <summary>Runs <see cref="AliasRule"/> in the build of a program that refers to the package Quoll.Client.</summary>
/// <remarks>A source generator could not add the aliases: other generators would not see them.</remarks>
public sealed class ChooseAliases : ITask
{
    public IBuildEngine? BuildEngine { get; set; }

    public ITaskHost? HostObject { get; set; }

    public string AssemblyName { get; set; } = "";

    public string[] Names { get; set; } = [];

    public string[] Sources { get; set; } = [];

    public string[] References { get; set; } = [];

    [Output]
    public string[] Chosen { get; private set; } = [];

    public bool Execute()
    {
        // An editor also runs this before the files of other projects exist.
        var sources = Sources.Where(File.Exists).Select(File.ReadAllText);
        Chosen = AliasRule.Choose(Names, sources, References.Where(File.Exists), AssemblyName);
        return true;
    }
}
