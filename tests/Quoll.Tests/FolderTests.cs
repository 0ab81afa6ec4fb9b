using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Quoll.Tests;

/// <summary>The dependencies between folders that <c>docs/internals/architecture.md</c> allows.</summary>
public class FolderTests
{
    /// <summary>The files of a project that are in no folder.</summary>
    private const string Top = ".";

    private const string ImplicitUsings =
        "global using System; global using System.Collections.Generic; global using System.IO;"
        + "global using System.Linq; global using System.Threading; global using System.Threading.Tasks;"
        + "global using System.Net.Http;";

    /// <summary>The compiler's errors for a name or a type that it cannot find.</summary>
    private static readonly string[] Unresolved = ["CS0103", "CS0234", "CS0246"];

    private static readonly ConcurrentDictionary<string, List<(string From, string To, string Text)>> Uses = [];

    // The top of the core has both the outbox, which all folders fill, and the peer, which uses all folders.
    [Theory]
    [InlineData(
        "Core", "Quorum Tree Access Zab Election Clients Sessions Watches Requests Connections Forwarding Roles")]
    [InlineData("Server", ". Config Files Ports Tls Kerberos Audit Loop Epoll Status Clients Peers Host")]
    [InlineData("Tools", "Transactions Subtrees Locks Backups StatusClient Findings Survey")]
    [InlineData("Admin", "Shapes Http Metrics Commands Api .")]
    public void A_folder_uses_only_those_before_it(string project, string folders)
    {
        var order = folders.Split(' ').ToList();
        var uses = UsesIn(project).Where(use => project != "Core" || (use.From != Top && use.To != Top)).ToList();

        Assert.Equal(order.Order(), uses.Select(use => use.From).Distinct().Order());
        Repository.AssertNone(from use in uses where order.IndexOf(use.To) > order.IndexOf(use.From) select use.Text);
    }

    [Fact]
    public void The_tree_and_zab_do_not_use_each_other()
    {
        string[] ofZab = ["Zab", "Election"], ofTree = ["Tree", "Access"];

        Repository.AssertNone(
            from use in UsesIn("Core") where ofZab.Contains(use.From) && ofTree.Contains(use.To) select use.Text);
    }

    private static List<(string From, string To, string Text)> UsesIn(string project) => Uses.GetOrAdd(project, Find);

    private static List<(string From, string To, string Text)> Find(string project)
    {
        var compilation = Compile(project);
        return
        [
            .. from tree in compilation.SyntaxTrees
               let model = compilation.GetSemanticModel(tree)
               from name in tree.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>()
               let declared = TypeOf(model, name)?.DeclaringSyntaxReferences.FirstOrDefault()?.SyntaxTree.FilePath
               where declared is not null
               let line = name.GetLocation().GetLineSpan().StartLinePosition.Line + 1
               select (FolderOf(tree.FilePath), FolderOf(declared), $"{tree.FilePath}({line}): {name} of {declared}"),
        ];
    }

    private static string FolderOf(string file) => file.Split('/') is [_, _, var folder, _, ..] ? folder : Top;

    // Generated code is missing, so other errors than unknown names are expected.
    private static CSharpCompilation Compile(string project)
    {
        var name = $"Quoll.{project}";
        var trees = Repository.CodeBelow($"src/{name}").Select(file => (SyntaxTree)file.Tree.Value)
            .Append(CSharpSyntaxTree.ParseText(ImplicitUsings, Repository.ParseOptions));
        var references = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileNameWithoutExtension(path) != name)
            .Select(path => MetadataReference.CreateFromFile(path));
        var options = new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, allowUnsafe: true);
        var compilation = CSharpCompilation.Create(name, trees, references, options);
        var errors = compilation.GetDeclarationDiagnostics().Where(error => Unresolved.Contains(error.Id));
        Repository.AssertNone(errors.Select(error => $"{error}"));
        return compilation;
    }

    /// <summary>The type that a name refers to, the variable's type, or the type that has the member.</summary>
    private static ITypeSymbol? TypeOf(SemanticModel model, SyntaxNode name) => model.GetSymbolInfo(name).Symbol switch
    {
        INamedTypeSymbol named => named,
        ILocalSymbol local => local.Type,
        IParameterSymbol parameter => parameter.Type,
        { } member => member.ContainingType,
        null => model.GetTypeInfo(name).Type,
    };
}
