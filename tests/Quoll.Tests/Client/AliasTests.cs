using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using Quoll.Aliases;
using Quoll.Protocol;

namespace Quoll.Tests.Client;

/// <summary>The package's aliases, with the real compiler. A "|" separates the files of a program.</summary>
[Trait(Tier.Trait, Tier.Features)]
public sealed class AliasTests : IDisposable
{
    private const string Own = "public enum Permissions { Admin = 4 }";
    private const string Shop = $"namespace Shop.Access; {Own}";
    private const string Use = "class Use { const int Value = (int)Permissions.Admin; }";
    private const int OfQuoll = (int)Permissions.Admin;
    private readonly string _library = Path.GetTempFileName();

    private readonly List<string> _references =
    [
        typeof(object).Assembly.Location, typeof(Permissions).Assembly.Location,
        Path.Combine(Path.GetDirectoryName(typeof(object).Assembly.Location)!, "System.Runtime.dll"),
    ];

    public static TheoryData<string, string, int> Programs => new()
    {
        { "", Use, OfQuoll },
        { "", $"using Quoll.Protocol; {Use}", OfQuoll },
        { Shop, $"using Shop.Access; {Use}", 4 },
        { Shop, $"global using global::Shop.Access; | {Use}", 4 },
        { Shop, $"using Permissions = Shop.Access.Permissions; {Use}", 4 },
        { Shop, $"// using Shop.Access;\n{Use}", OfQuoll },
        { Shop, $"using Shop.Access; class A {{ int Permissions {{ get; }} }} | {Use}", OfQuoll },
        { Shop, $"namespace Shop.Access; class A {{ Permissions? p; }} | {Use}", OfQuoll },
        { Shop, "using Shop.Access; class Use { const int Value = (int)Permissions.All; }", (int)Permissions.All },
        { Own, Use, 4 },
        { "namespace Permissions; public enum Admin { A = 4 }", Use.Replace("Admin", "Admin.A"), 4 },
        { $"namespace A {{ class C {{ string s = \"}}\"; }} namespace B {{ {Own} }} }}", $"using A.B; {Use}", 4 },
        { $"namespace A; public class B {{ {Own} }}", $"using static A.B; {Use}", 4 },
        { $"namespace A; public class B {{ {Own} }}", $"using A; {Use}", OfQuoll },
        { "namespace A; public class Permissions<T> { public int Admin; }", $"using A; {Use}", OfQuoll },
        { "namespace A; public record struct Permissions { public const int Admin = 4; }", $"using A; {Use}", 4 },
        { "public enum Page { Permissions = 4 }", $"using static Page; {Use.Replace(".Admin", "")}", 4 },
    };

    public void Dispose() => File.Delete(_library);

    [Theory]
    [MemberData(nameof(Programs))]
    public async Task A_name_means_Quolls_type_only_if_it_can_mean_nothing_else(string types, string program, int value)
    {
        Assert.Equal(value, await ValueOfAsync($"{types} | {program}"));
        Refer(types);
        Assert.Equal(value, await ValueOfAsync(program));
    }

    [Theory]
    [InlineData("program", 4)]
    [InlineData("other", OfQuoll)]
    public async Task An_internal_type_wins_only_in_a_friend(string friend, int value)
    {
        Refer($"[assembly: System.Runtime.CompilerServices.InternalsVisibleTo(\"{friend}\")] "
            + Shop.Replace("public", "internal"));
        Assert.Equal(value, await ValueOfAsync($"using Shop.Access; {Use}"));
    }

    [Fact]
    public async Task An_alias_that_hides_a_generated_type_stops_the_build()
    {
        var program = WithAliases($"using Shop.Access; {Use}").AddSyntaxTrees(CSharpSyntaxTree.ParseText(Shop));
        Assert.Contains("hides Shop.Access.Permissions", Assert.Single(await ErrorsOfAsync(program)));
    }

    private async Task<object?> ValueOfAsync(string files)
    {
        var program = WithAliases(files);
        Assert.Empty(await ErrorsOfAsync(program));
        return program.GetTypeByMetadataName("Use")!.GetMembers().OfType<IFieldSymbol>().Single().ConstantValue;
    }

    private CSharpCompilation WithAliases(string files)
    {
        var aliases = AliasRule.Choose([nameof(Permissions)], files.Split('|'), _references, "program")
            .Select(name => $"global using {name} = Quoll.Protocol.{name};");
        return Compile("program", files)
            .AddSyntaxTrees(CSharpSyntaxTree.ParseText(string.Concat(aliases), path: "Quoll.Aliases.g.cs"));
    }

    private void Refer(string files)
    {
        Assert.True(Compile("library", files).Emit(_library).Success);
        _references.Add(_library);
    }

    private CSharpCompilation Compile(string name, string files) => CSharpCompilation.Create(
        name, files.Split('|').Select(text => CSharpSyntaxTree.ParseText(text)),
        _references.Select(path => MetadataReference.CreateFromFile(path)), new(OutputKind.DynamicallyLinkedLibrary));

    private static async Task<IEnumerable<string>> ErrorsOfAsync(Compilation program) =>
        (await program.WithAnalyzers([new HiddenNameAnalyzer()]).GetAllDiagnosticsAsync())
        .Where(found => found.Severity == DiagnosticSeverity.Error).Select(found => found.ToString());
}
