using Quoll.Interop.Clients;

namespace Quoll.Interop.Docs;

/// <summary>Uses the packages on each version of .NET that they are built for.</summary>
[Trait("runs", "nightly")]
public sealed class RuntimeTests(NewUser user)
{
    [Fact]
    public async Task A_program_that_uses_each_package_runs_on_each_runtime()
    {
        var programFor = await user.EachPackageAsync();
        foreach (var version in new[] { 8, 9, 10 })
        {
            using var run = ClientProgram.Start(programFor(version));
            Assert.Equal([$"{version}: done"], await run.FinishAsync());
        }
    }

    [Fact]
    public async Task The_service_of_the_docs_works_with_packages_on_each_runtime()
    {
        var programFor = await user.ServiceFromPackagesAsync();
        foreach (var version in new[] { 8, 9, 10 })
            await PassesItsTestAsync(programFor(version), version);
    }

    internal static async Task PassesItsTestAsync(string program, int version)
    {
        using var run = ClientProgram.Start(program, "self-test");
        Assert.Contains($"All works on .NET {version}.", await run.FinishAsync());
    }
}
