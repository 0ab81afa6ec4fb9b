using System.Text.RegularExpressions;
using Quoll.Interop.Clients;
using Quoll.Interop.Embedded;
using Quoll.Interop.Jobs;
using Quoll.Interop.Manual;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;

namespace Quoll.Interop.Docs;

/// <summary>Uses the packages as a new user does.</summary>
public sealed class PackageTests(RecipeServers servers, NewUser user)
{
    [Theory]
    [EachServer]
    public async Task The_program_of_the_readme_holds_a_lock_with_packages_from_a_local_feed(ServerKind kind) =>
        await HoldsALockAsync(await user.ProgramAsync(), kind);

    [Theory]
    [EachServer]
    [Trait("runs", "nightly")]
    public async Task A_trimmed_program_with_its_own_runtime_is_published_without_a_warning_and_runs(ServerKind kind) =>
        await HoldsALockAsync(await user.TrimmedAsync(), kind);

    [Fact]
    public async Task Three_copies_of_a_service_form_their_own_ensemble_with_packages() =>
        await LifeTests.DemonstratesAsync(await user.OwnEnsembleFromPackagesAsync(), "127.0.11.3");

    [Fact]
    [Trait("runs", "nightly")]
    public async Task Trimmed_copies_of_a_service_find_each_other_by_host_name() =>
        await LifeTests.DemonstratesAsync(await user.OwnEnsembleTrimmedAsync(), "localhost");

    [Fact]
    public async Task A_new_project_runs_a_scheduled_job_on_its_embedded_server()
    {
        var program = await user.BuildAsync("embedded-job", EmbeddedJob.Project, EmbeddedJob.Program);
        using var data = new TempDirectory();
        var port = LoopbackPorts.Free();
        using var service = ClientProgram.Start(
            program, "--Quoll:standaloneEnabled=true", $"--Quoll:dataDir={data.Path}", $"--Quoll:clientPort={port}",
            "--Quoll:clientPortAddress=127.0.0.1");

        var first = await CronScene.UntilLoggedAsync(service, "reported ");
        Assert.NotEqual(first, await CronScene.UntilLoggedAsync(service, "reported "));
        var status = await new QuollShell($"127.0.0.1:{port}").DoAsync("cron", "/jobs");
        Assert.Matches("^/jobs/report +@every_second +UTC +1 ", status[1]);
        await CronScene.StopAsync(service);
    }

    [Fact]
    [Trait("runs", "nightly")]
    public async Task A_trimmed_project_binds_the_options_of_its_job_and_its_health_check_reports_a_failure()
    {
        var program = await user.TrimmedAsync("job", TrimmedJob.Project, TrimmedJob.Program, TrimmedJob.Settings);
        await using var scene = await CronScene.StartAsync();
        using var service = ClientProgram.Start(program, $"--ZooKeeper:ConnectionString={scene.Server.Address}");

        var printed = await service.FinishAsync();

        Assert.Equal(
            "JobOptions { TimeZone = Asia/Tokyo, MaxDelay = 00:05:00, Attempts = 3, RunTimeout = 00:00:01, "
                + "StopTimeout = 00:00:20 }",
            printed[0]);
        Assert.Matches("^Degraded: .* its timeout of 00:00:01", printed[1]);
    }

    private async Task HoldsALockAsync(string program, ServerKind kind)
    {
        var root = await servers.CreateRootAsync(kind);
        using var run = ClientProgram.Start(program, await servers.AddressesAsync(kind) + root);
        var said = Assert.Single(await run.FinishAsync());
        var shown = ManualPage.Named("README").Blocks
            .Single(block => block.Text.Contains("samples/HoldALock", StringComparison.Ordinal));
        Assert.Matches($"^{Regex.Replace(shown.Output!.Trim(), @"\.{3}|\d\w*", @"\S+")}$", said);
        await using var client = await servers.ConnectAsync(kind, root);
        await client.SyncAsync("/report");
        Assert.Equal("written under the lock"u8.ToArray(), (await client.GetAsync("/report")).Data);

        // The lock's znode is a container: a server removes it some time after the last place in the queue.
        Assert.Empty((await client.TryGetChildrenAsync("/locks/report"))?.Names ?? []);
    }
}
