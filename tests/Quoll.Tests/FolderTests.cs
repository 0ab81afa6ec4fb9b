using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Quoll.Tests;

/// <summary>The dependencies between folders that <c>docs/internals/architecture.md</c> allows.</summary>
[Trait(Tier.Trait, Tier.Lint)]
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

    /// <summary>The top of the core comes first, except for these types, which use all its folders.</summary>
    private static readonly Dictionary<string, string> LaterPlaces = new()
    {
        ["QuorumPeer"] = "Peer",
        ["Introspection"] = "Peer",
    };

    /// <summary>The only uses against the order: the options and the outbox hold data that folders define.</summary>
    private static readonly Dictionary<string, string> HeldTypes = new()
    {
        ["PeerOptions.cs"] = "AdmissionOptions ElectionAlgorithm EnsembleConfig EphemeralOwner Member RateLimitOptions "
            + "SaslOptions SessionSecret ThrottleOptions AuditScope",
        ["Outbox.cs"] = "AuditRecord QuotaExcess TicketCheck",
        ["ClientLane.cs"] = "Client ClientStats RequestStats",
        ["WithheldFrames.cs"] = "Client",
        ["PeerLane.cs"] = "ElectionAnswer EnsembleConfig Link MasterPort Member Notification ProtocolStats",
    };

    private static readonly ConcurrentDictionary<string, List<(string From, string To, string Text)>> Uses = [];

    // Compilations that share a reference read its assembly only once.
    private static readonly PortableExecutableReference[] Assemblies =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    [Theory]
    [InlineData(
        "Core",
        ". Quorum Tree Access Zab Election Clients Sessions Watches Requests Connections Forwarding Roles Peer")]
    [InlineData("Server", ". Config Files Ports Tls Kerberos Audit Loop Epoll Status Clients Peers Host")]
    [InlineData("Tools", "Transactions Subtrees Locks Backups StatusClient Findings Survey")]
    [InlineData("Admin", "Shapes Http Metrics Commands Api .")]
    [InlineData(
        "Cli",
        "Platform Host Values Terminal Parsing Context Past Trial Copies Znodes Access DataFiles Toolkit Jobs Workers "
        + "Backups Members Monitoring Init Doctor Bench Prompt .")]
    [InlineData(
        "Recipes",
        ". Requests Watching Receipts LockLine Locks Elections Values Caches Membership Discovery Barriers Queues "
        + "Partitioning Jobs")]
    public void A_folder_uses_only_those_before_it(string project, string folders)
    {
        var order = folders.Split(' ').ToList();
        var uses = UsesIn(project);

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

    /// <param name="project">A project, or a folder of one. Uses of types outside it do not count.</param>
    private static List<(string From, string To, string Text)> Find(string project)
    {
        var (compilation, root) = (Compile(project.Split('/')[0]), $"src/Quoll.{project}/");
        return
        [
            .. from tree in compilation.SyntaxTrees.Where(IsInside)
               let model = compilation.GetSemanticModel(tree)
               from name in tree.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>()
               let declared = TypeOf(model, name)?.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax()
               where declared is not null && IsInside(declared.SyntaxTree) && !IsHeldBy(tree, declared)
               let line = name.GetLocation().GetLineSpan().StartLinePosition.Line + 1
               select (PlaceOf(name), PlaceOf(declared), $"{tree.FilePath}({line}): {name} of {TypeAround(declared)}"),
        ];

        bool IsInside(SyntaxTree file) => file.FilePath.StartsWith(root, StringComparison.Ordinal);

        string PlaceOf(SyntaxNode node) => node.SyntaxTree.FilePath[root.Length..].Split('/') is [var folder, _, ..]
            ? folder
            : LaterPlaces.GetValueOrDefault(TypeAround(node), Top);
    }

    private static string TypeAround(SyntaxNode node) =>
        node.AncestorsAndSelf().OfType<BaseTypeDeclarationSyntax>().LastOrDefault()?.Identifier.Text ?? "";

    private static bool IsHeldBy(SyntaxTree file, SyntaxNode type) =>
        HeldTypes.TryGetValue(Path.GetFileName(file.FilePath), out var held)
        && held.Split(' ').Contains(TypeAround(type));

    // Generated code is missing, so other errors than unknown names are expected.
    private static CSharpCompilation Compile(string project)
    {
        var name = project == "Cli" ? "quoll" : $"Quoll.{project}";
        var trees = Repository.CodeBelow($"src/Quoll.{project}").Select(file => (SyntaxTree)file.Tree.Value)
            .Append(CSharpSyntaxTree.ParseText(ImplicitUsings, Repository.ParseOptions));
        var references = Assemblies.Where(assembly => Path.GetFileNameWithoutExtension(assembly.FilePath) != name);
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
