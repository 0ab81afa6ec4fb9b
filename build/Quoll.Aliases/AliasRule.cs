namespace Quoll.Aliases;

/// <summary>
/// Decides which types of Quoll.Protocol get a global alias in a program. An alias beats the names that a file imports,
/// so a type gets none if any use of its name can mean something else.
/// </summary>
public static class AliasRule
{
    internal const string Namespace = "Quoll.Protocol";

    /// <summary>Returns those names whose aliases hide nothing.</summary>
    /// <param name="names">The types' names, without their namespace.</param>
    /// <param name="sources">The text of each file of the program.</param>
    /// <param name="references">The paths of the assemblies that it refers to.</param>
    /// <param name="program">The name of its own assembly.</param>
    public static string[] Choose(
        string[] names, IEnumerable<string> sources, IEnumerable<string> references, string program)
    {
        var files = sources.Where(text => names.Append("global").Any(text.Contains))
            .Select(text => new SourceNames(text, names)).ToList();
        string[] everywhere = ["", .. files.SelectMany(file => file.GlobalImports)];
        var uses = (from file in files
                    from use in file.Uses
                    from import in file.Imports.Concat(everywhere)
                    where import != Namespace
                    select (Import: import, use.Name, use.Member)).Distinct().ToList();
        HashSet<string> imports = [Namespace, .. uses.Select(use => use.Import)];
        HashSet<string> declared = [.. files.SelectMany(file => file.Declared)];
        if (uses.Count > 0)
            declared.UnionWith(references.SelectMany(path => AssemblyNames.Read(path, names, imports, program)));

        var taken = uses.Where(use => Has(use.Import, use.Name) && !IsOnlyOurs(use.Import, Join(use.Name, use.Member)));
        return [.. names.Except(taken.Select(use => use.Name)).Except(files.SelectMany(file => file.Aliases))];

        bool Has(string container, string name) => declared.Contains(Join(container, name));

        // For example, Orleans imports its ErrorCode into all files, but that type has no NoNode. An alias cannot
        // hide a name of the global namespace: the compiler reports a conflict.
        bool IsOnlyOurs(string import, string member) =>
            import.Length > 0 && Has(Namespace, member) && !Has(import, member);
    }

    internal static string Join(string container, string name) => $"{container}.{name}".Trim('.');
}
