using System.IO.Enumeration;
using Xunit.Sdk;
using Xunit.v3;

namespace Quoll.Interop;

/// <summary>
/// Gives each test the trait <c>tier</c>, by which <c>test.sh</c> selects it. CI runs the tiers <c>server</c> and
/// <c>features</c>, and <c>./test.sh full</c> adds <c>extended</c>. A new test is in CI unless a list here names it.
/// </summary>
/// <remarks>The lists have patterns for the names of tests, without the project's namespace.</remarks>
internal sealed class Tiers(IXunitTestAssembly assembly) : XunitTestFrameworkDiscoverer(assembly)
{
    public static readonly string[] Server =
    [
        "Crash.*", "Disk.*", "Faults.*", "Sessions.*", "Clients.KazooTests.*", "Ensembles.KillTests.*",
        "Ensembles.PartitionTests.*",

        // One quick test each of the console's API, a recipe, TLS and the shell.
        "Admin.ApiTests.Znodes_are_shown*", "Recipes.LockTests.A_lock_has_one_holder*",
        "Security.TlsClientTests.A_client_stands_in*(hasCertificate: True)",
        "Shell.ShellCommandTests.Subtrees_are_drawn*",
    ];

    /// <summary>The exceptions to <see cref="Extended"/>, so that CI reaches each part of the product.</summary>
    public static readonly string[] Features =
    [
        "Docs.PackageTests.The_program_of_the_readme*(kind: Quoll)",
        "Ensembles.EnsembleTests.*(kinds: [Apache, Quoll, Quoll])",
        "Ensembles.ObserverMasterTests.*(votes: [Quoll, Quoll, Quoll]*",
        "Ensembles.ShippedDefaultsTests.*",
        "Frameworks.HungHostTests.*", "Frameworks.TracedRetriesTests.*",
        "Manual.ReadmeSceneTests.*", "Manual.ChecklistSceneTests.*", "Manual.OutputTests.*",
        "Manual.ManualTests.The_commands_and_options*",
        "Packages.DebianPackageTests.The_commands_of_the_page*",
        "Samples.MasterElectionTests.The_demonstration*", "Samples.OrdersTests.*",

        // These run on Apache's server, but repeat nothing: they test what our client does only there.
        "Sessions.ResumeTests.*(kind: Apache*", "Sessions.TlsTests.*",
    ];

    /// <summary>Tests that take long. So are all that run alone, or repeat a test on Apache's server.</summary>
    public static readonly string[] Extended =
    [
        "Admin.ConsoleBuildTests.An_open_page*", "Admin.ConsoleChoreTests.*", "Admin.ConsoleUndeleteTests.*",
        "Admin.ConsoleDialogTests.*", "Admin.ConsoleFindingTests.*", "Admin.ConsoleUseTests.*",
        "Admin.ConsoleWorkTests.*",
        "Admin.ConsoleCertificateTests.*", "Admin.FeedLimitTests.*", "Admin.MemberWarningTests.A_burst*",
        "Backups.Seeded*", "Backups.TemporaryAclTests.*",
        "Compare.EnsembleDifferenceTests.Only_Apaches_emptied*",
        "Docs.OwnNamesTests.*", "Docs.Package*", "Docs.SecureSnippets.*",
        "Embedded.ContentionTests.*", "Embedded.GuestTests.*",
        "Ensembles.EnsembleTests.*", "Ensembles.LatePingTests.*", "Ensembles.LiveReplacementTests.*",
        "Ensembles.ObserverMasterTests.*", "Ensembles.SlowTests.*", "Ensembles.StaleNameTests.*",
        "Ensembles.SynchronisationTests.*", "Ensembles.WrongServerTests.*",
        "Exchange.DiskExchangeTests.*", "Exchange.RandomExchangeTests.*",
        "Frameworks.*",
        "Jobs.CronStartTests.A_copy_logs*", "Jobs.CronStatusTests.An_alert_on*", "Jobs.CronStatusTests.No_job*",
        "Jobs.CronStatusTests.Text_in*", "Jobs.CronTroubleTests.*", "Jobs.JobStopTests.*",
        "Manual.*", "Recipes.ClosedParentTests.*",
        "Members.DivergingTests.*", "Members.EditedLineTests.*", "Members.ReconfiguredTests.*",
        "Members.GrowingTests.A_new_server_that_waits*", "Members.ShrinkingTests.*",
        "Packages.DebianPackageTests.*", "Packages.ZkCliScriptTests.*",
        "Samples.*",
        "Security.InitEnsembleTests.Recipes_work*", "Security.InitEnsembleTests.A_client_uses_a_guessed_address*",
        "Security.FirstSlipsTests.The_servers_advise*", "Security.NewMachineTests.*",
        "Security.TlsEnsembleTests.Each_server_can_be_elected*",
        "Security.TlsMemoryTests.*",
        "Shell.ElectOutageTests.*", "Shell.JobSignalTests.*cannot_write*", "Shell.MemberListTests.*",
        "Shell.FindDeleteTests.*over_64_MiB*", "Shell.StreamedOutputTests.The_listing_of_a_file*",
        "Shell.SessionEndingTests.A_local*", "Shell.SessionEndingTests.With_TLS*",
    ];

    public static bool Matches(string pattern, string test) =>
        FileSystemName.MatchesSimpleExpression($"Quoll.Interop.{pattern}", test, ignoreCase: false);

    protected override ValueTask<bool> FindTestsForMethod(
        IXunitTestMethod testMethod, ITestFrameworkDiscoveryOptions discoveryOptions,
        Func<ITestCase, ValueTask<bool>> discoveryCallback) =>
        base.FindTestsForMethod(testMethod, discoveryOptions, test =>
        {
            ((XunitTestCase)test).Traits["tier"] = [TierOf(test)];
            return discoveryCallback(test);
        });

    private static string TierOf(ITestCase test)
    {
        if (Has("runs", "nightly"))
            return "nightly";
        if (IsIn(Features))
            return "features";
        if (Has("runs", "alone") || Has("server", "Apache"))
            return "extended";
        if (IsIn(Server))
            return "server";
        return IsIn(Extended) ? "extended" : "features";

        bool Has(string trait, string value) => test.Traits.GetValueOrDefault(trait)?.Contains(value) ?? false;

        bool IsIn(string[] list) => list.Any(pattern => Matches(pattern, test.TestCaseDisplayName));
    }
}
