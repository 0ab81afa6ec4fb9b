using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Quoll.Aliases;

/// <summary>
/// Stops the build if an alias hides a name that <see cref="AliasRule"/> could not see, such as a source generator's.
/// </summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class HiddenNameAnalyzer : DiagnosticAnalyzer
{
    private const string AliasFile = "Quoll.Aliases.g.cs";

    private static readonly DiagnosticDescriptor Hidden = new(
        "QUOLL001", "An alias of Quoll.Client hides another name",
        "An alias of Quoll.Client hides {0}. Add <Using Remove=\"{1}\" /> to an ItemGroup of the project.",
        "Usage", DiagnosticSeverity.Error, isEnabledByDefault: true);

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => ImmutableArray.Create(Hidden);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(
            GeneratedCodeAnalysisFlags.Analyze | GeneratedCodeAnalysisFlags.ReportDiagnostics);
        context.RegisterSyntaxNodeAction(Check, SyntaxKind.IdentifierName);
    }

    private static void Check(SyntaxNodeAnalysisContext context)
    {
        var (use, model) = ((IdentifierNameSyntax)context.Node, context.SemanticModel);
        if (use.Identifier.ValueText is not ("CreateMode" or "ErrorCode" or "Permissions"))
            return;
        if (model.GetAliasInfo(use, context.CancellationToken) is not { } alias)
            return;
        if (Path.GetFileName(alias.Locations[0].SourceTree?.FilePath) != AliasFile)
            return;
        var member = (use.Parent as MemberAccessExpressionSyntax)?.Name ?? (use.Parent as QualifiedNameSyntax)?.Right;
        var hidden = model.GetImportScopes(use.SpanStart, context.CancellationToken)
            .SelectMany(scope => scope.Imports)
            .SelectMany(import => import.NamespaceOrType.GetTypeMembers(alias.Name, arity: 0))
            .Where(type => !SymbolEqualityComparer.Default.Equals(type, alias.Target))
            .FirstOrDefault(type => model.IsAccessible(use.SpanStart, type) && HasMember(type));
        if (hidden is not null)
            context.ReportDiagnostic(Diagnostic.Create(Hidden, use.GetLocation(), hidden, alias.Target));

        bool HasMember(INamedTypeSymbol type) =>
            member is null || model.LookupSymbols(use.SpanStart, type, member.Identifier.ValueText).Any();
    }
}
