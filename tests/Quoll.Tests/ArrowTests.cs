using System.Reflection;
using System.Xml.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Quoll.Cli;
using Quoll.Client;
using Quoll.Core;
using Quoll.Extensions;
using Quoll.Hosting;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Server;
using Quoll.Storage;
using Quoll.Testing;

namespace Quoll.Tests;

/// <summary>The dependencies between projects that <c>docs/architecture.md</c> allows.</summary>
public class ArrowTests
{
    /// <summary>Each of these connects Quoll with a framework, and so depends on that framework's packages.</summary>
    private static readonly string[] Integrations =
        ["DistributedLock", "ServiceDiscovery", "Orleans", "Aspire.Hosting", "Aspire.Client", "OpenTelemetry", "Polly", "Akka"];

    private static readonly string[] Product =
        ["Protocol", "Core", "Storage", "Hosting", "Server", "Client", "Recipes", "Extensions", "Testing", "Cli"];

    private static readonly Dictionary<string, string[]> Arrows = new()
    {
        ["Jute.Generator"] = [],
        ["Protocol"] = [],
        ["Core"] = ["Protocol"],
        ["Storage"] = ["Protocol"],
        ["Hosting"] = ["Core", "Storage", "Protocol"],
        ["Server"] = ["Hosting", "Core", "Storage", "Client", "Protocol"],
        ["Client"] = ["Protocol"],
        ["Recipes"] = ["Client", "Protocol"],
        ["Extensions"] = ["Client", "Recipes", "Protocol"],
        ["DistributedLock"] = ["Client", "Recipes"],
        ["ServiceDiscovery"] = ["Extensions"],
        ["Orleans"] = ["Extensions"],
        ["Aspire.Hosting"] = [],
        ["Aspire.Client"] = ["Extensions", "OpenTelemetry"],
        ["OpenTelemetry"] = ["Client"],
        ["Polly"] = ["Client"],
        ["Akka"] = ["Recipes"],
        ["Testing"] = ["Hosting", "Client", "Core", "Storage", "Protocol"],
        ["Cli"] = ["Server", "Core", "Client", "Recipes", "Storage", "Protocol"],
        ["Benchmarks"] = ["Core", "Storage", "Client", "Recipes"],
        ["HoldALock"] = ["Client", "Recipes"],
        ["AnyLock"] = ["Client", "DistributedLock"],
        ["Orders"] = ["ServiceDiscovery", "Testing"],
        ["Gateway"] = ["ServiceDiscovery"],
        ["OrleansCluster"] = ["Orleans"],
        ["AspireHost"] = ["Aspire.Hosting", "AspireVisits"],
        ["AspireVisits"] = ["Aspire.Client"],
        ["TracedRetries"] = ["OpenTelemetry", "Polly"],
        ["AkkaCluster"] = ["Akka"],
        ["Configuration"] = ["Shared", "Extensions"],
        ["Coordination"] = ["Shared"],
        ["Shared"] = ["Client", "Recipes", "Testing"],
        ["MasterElection"] = ["Shared"],
        ["Naming"] = ["Shared"],
        ["SearchCluster"] = ["Shared"],
        ["Locks"] = ["Shared"],
        ["MailCollectors"] = ["Shared"],
        ["Membership"] = ["Shared"],
        ["Queues"] = ["Shared"],
        ["RunOnce"] = ["Shared"],
        ["Simulator"] = ["Hosting", "Core", "Storage", "Client", "Recipes", "Protocol"],
        ["Tests"] = [.. Product, "DistributedLock", "Fuzz", "Simulator"],
        ["Integrations.Tests"] = [.. Integrations, "Testing"],
        ["Fuzz"] = ["Hosting", "Core", "Storage", "Server", "Protocol"],
        ["Interop"] = ["Server", "Client", "Recipes", "Extensions", "DistributedLock", "Cli", "Differential", "AspireHost"],
        ["Differential"] = [],
    };

    /// <summary>Namespaces of the core, each with those that it must not use.</summary>
    private static readonly Dictionary<string, string[]> Strangers = new()
    {
        ["Tree"] = ["Zab", "Election", "Roles", "Requests", "Connections", "Forwarding", "Sessions", "Watches"],
        ["Quorum"] = ["Zab", "Election", "Roles", "Requests", "Connections", "Forwarding", "Sessions", "Watches", "Tree", "Access"],
        ["Election"] = ["Roles", "Requests", "Connections", "Forwarding", "Sessions", "Watches", "Tree", "Access"],
        ["Zab"] = ["Election", "Roles", "Requests", "Connections", "Forwarding", "Sessions", "Watches", "Tree", "Access"],
        ["Access"] = ["Zab", "Election", "Roles", "Requests", "Connections", "Forwarding", "Sessions", "Watches"],
        ["Requests"] = ["Election", "Roles", "Connections"],
        ["Connections"] = ["Election", "Roles"],
        ["Forwarding"] = ["Election", "Roles"],
    };

    [Fact]
    public void A_project_refers_only_to_projects_it_may_use()
    {
        var projects = Repository.Projects.ToDictionary(NameOf);
        Assert.Equal(Arrows.Keys.Order(), projects.Keys.Order());
        Repository.AssertNone(
            from project in projects
            from reference in XDocument.Parse(project.Value.Text).Descendants("ProjectReference")
            where (string?)reference.Attribute("OutputItemType") != "Analyzer"
                && (string?)reference.Attribute("ReferenceOutputAssembly") != "false"
            let other = ShortName(Path.GetFileNameWithoutExtension((string)reference.Attribute("Include")!))
            where !Arrows[project.Key].Contains(other)
            select $"{project.Key} -> {other}");
    }

    // References are transitive: a project that refers to the server could use the core too.
    [Fact]
    public void An_assembly_uses_only_assemblies_it_may_use()
    {
        Assembly[] assemblies =
        [
            typeof(Zxid).Assembly, typeof(QuorumPeer).Assembly, typeof(TxnLog).Assembly, typeof(ServerFiles).Assembly,
            typeof(ServerHost).Assembly, typeof(ZooKeeperClient).Assembly, typeof(DistributedLock).Assembly,
            typeof(ILeaderService).Assembly,
            typeof(ServeCommand).Assembly, typeof(TestEnsemble).Assembly,
        ];
        Repository.AssertNone(
            from assembly in assemblies
            let name = ShortName(assembly.GetName().Name!)
            from reference in assembly.GetReferencedAssemblies()
            where reference.Name!.StartsWith("Quoll", StringComparison.OrdinalIgnoreCase)
            let other = ShortName(reference.Name!)
            where !Arrows[name].Contains(other)
            select $"{name} -> {other}");
    }

    // These are parts of ASP.NET Core's shared framework. As packages, they do not require all of it.
    private static readonly string[] PartsOfTheSharedFramework =
    [
        "Microsoft.Extensions.Logging.Abstractions", "Microsoft.Extensions.Diagnostics.HealthChecks",
        "Microsoft.Extensions.Hosting.Abstractions", "Microsoft.Extensions.Options.ConfigurationExtensions", "System.IO.Pipelines",
        "System.Security.Cryptography.Pkcs",
    ];

    [Fact]
    public void A_library_depends_only_on_packages_of_the_shared_frameworks() =>
        Repository.AssertNone(
            from project in Repository.Projects
            where project.Path.StartsWith("src/", StringComparison.Ordinal) && !Integrations.Append("Cli").Contains(NameOf(project))
            from package in XDocument.Parse(project.Text).Descendants("PackageReference")
            where (string?)package.Attribute("PrivateAssets") != "all"
            where !PartsOfTheSharedFramework.Contains((string?)package.Attribute("Include"))
            select $"{project.Path}: {(string?)package.Attribute("Include")}");

    [Fact]
    public void The_tree_and_zab_do_not_use_each_other()
    {
        var core = CompileCore();
        Repository.AssertNone(
            from tree in core.SyntaxTrees
            let parts = tree.FilePath.Split('/')
            where parts.Length > 3 && Strangers.ContainsKey(parts[2])
            let model = core.GetSemanticModel(tree)
            from name in tree.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>()
            let known = SpaceOf(model, name)
            where Strangers[parts[2]].Any(stranger => known == $"Quoll.Core.{stranger}")
            select $"{tree.FilePath}({name.GetLocation().GetLineSpan().StartLinePosition.Line + 1}): {name} of {known}");
    }

    private static CSharpCompilation CompileCore()
    {
        const string ImplicitUsings = "global using System; global using System.Collections.Generic; global using System.Linq;";
        var trees = Repository.CodeBelow("src/Quoll.Core").Select(file => (SyntaxTree)file.Tree.Value)
            .Append(CSharpSyntaxTree.ParseText(ImplicitUsings, Repository.ParseOptions));
        var references = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path) is var name
                && (name.StartsWith("System.", StringComparison.Ordinal) || name == "Quoll.Protocol.dll"))
            .Select(path => MetadataReference.CreateFromFile(path));
        var options = new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary);
        var core = CSharpCompilation.Create("Quoll.Core", trees, references, options);

        // Names in code that does not compile can't be resolved.
        Repository.AssertNone(core.GetDiagnostics().Where(d => d.Severity == DiagnosticSeverity.Error).Select(d => d.ToString()));
        return core;
    }

    /// <summary>The namespace of the type that a name refers to, of the variable's type, or of the member's type.</summary>
    private static string? SpaceOf(SemanticModel model, SimpleNameSyntax name)
    {
        var type = model.GetSymbolInfo(name).Symbol switch
        {
            INamedTypeSymbol named => named,
            ILocalSymbol local => local.Type,
            IParameterSymbol parameter => parameter.Type,
            { } member => member.ContainingType,
            null => model.GetTypeInfo(name).Type,
        };
        return type?.ContainingNamespace?.ToDisplayString();
    }

    private static string NameOf(SourceFile project) => ShortName(Path.GetFileNameWithoutExtension(project.Path));

    private static string ShortName(string name) => name == "quoll" ? "Cli" : name.Replace("Quoll.", "", StringComparison.Ordinal);
}
