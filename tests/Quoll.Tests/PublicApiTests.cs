using System.ComponentModel;
using System.Reflection;
using System.Text.RegularExpressions;

namespace Quoll.Tests;

/// <summary>Core and Storage are not for users, and have public members only because releases had them.</summary>
public class PublicApiTests
{
    [Theory]
    [InlineData("Quoll.Core")]
    [InlineData("Quoll.Storage")]
    public void Editors_do_not_suggest_the_types_of_the_server(string library) =>
        Repository.AssertNone(
            from type in Assembly.Load(library).GetExportedTypes()
            where !type.IsNested
            where type.GetCustomAttribute<EditorBrowsableAttribute>()?.State != EditorBrowsableState.Never
            select type.FullName);

    // The build fails unless the files list every public member. A new value of a public enum cannot be internal.
    [Theory]
    [InlineData("Quoll.Core", 401)]
    [InlineData("Quoll.Storage", 137)]
    public void The_server_gets_no_new_public_members(string library, int released)
    {
        var enumValue = new Regex(@"^([\w.]+)\.\w+ = -?\d+ -> \1$");
        var listed = Directory.GetFiles(Repository.FullPath($"src/{library}"), "PublicAPI.*.txt")
            .SelectMany(File.ReadLines)
            .Count(line => line is [not '#', ..] && !enumValue.IsMatch(line));

        Assert.True(listed == released, $"{library} lists {listed} members, not {released}. Make new ones internal.");
    }
}
