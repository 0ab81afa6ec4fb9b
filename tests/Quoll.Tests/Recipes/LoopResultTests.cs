using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Quoll.Tests.Recipes;

/// <summary>A loop would ignore its function's result, such as false for a failure, so that must not compile.</summary>
[Trait(Tier.Trait, Tier.Features)]
public sealed class LoopResultTests
{
    private static readonly MetadataReference[] References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    [Theory]
    [InlineData("(x, token) => Task.FromResult(false)")]
    [InlineData("async (x, token) => await Task.FromResult(500)")]
    [InlineData("(x, token) => Task.Factory.StartNew(async () => await Task.Yield())")]
    [InlineData("(x, token) => new System.Net.Http.HttpClient().GetAsync(\"\", token)")]
    public void A_function_with_a_result_is_an_error_that_says_what_to_write(string function)
    {
        var errors = ErrorsOf(function);

        Assert.Equal(2, errors.Length);
        Assert.All(errors, error => Assert.Contains("async (x, token) => { await", error, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("(x, token) => Task.Delay(1, token)")]
    [InlineData("async (x, token) => { await Task.FromResult(false); }")]
    [InlineData("(x, token) => throw new System.Exception()")]
    public void A_function_without_a_result_compiles(string function) => Assert.Empty(ErrorsOf(function));

    private static string[] ErrorsOf(string function)
    {
        var code = $$"""
            using System.Threading.Tasks;
            class Program
            {
                Task Consume(Quoll.Recipes.WorkQueue queue) => queue.RunAsync({{function}});
                Task Share(Quoll.Recipes.PartitionGroup group) => group.RunAsync("a", {{function}});
            }
            """;
        var program = CSharpCompilation.Create(
            "program", [CSharpSyntaxTree.ParseText(code)], References, new(OutputKind.DynamicallyLinkedLibrary));
        return
        [
            .. program.GetDiagnostics().Where(found => found.Severity == DiagnosticSeverity.Error)
                .Select(found => found.GetMessage(CultureInfo.InvariantCulture)),
        ];
    }
}
