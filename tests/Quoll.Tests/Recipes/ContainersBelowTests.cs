using Microsoft.Extensions.Configuration;
using Quoll.Client;
using Quoll.Extensions;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>How the paths of <see cref="ZooKeeperClientOptions.ContainersBelow"/> are given and matched.</summary>
public sealed class ContainersBelowTests
{
    [Theory]
    [InlineData("/", "/", "/jobs/7/lock", "/app")]
    [InlineData("/jobs", "/", "/jobs/7/8/lock", "/app/jobs")]
    [InlineData("/jobs", "/", "/jobs-old/7/lock", "/app/jobs-old/7")]
    [InlineData("/jobs", "/jobs", "/7/lock", "/app/jobs")]
    [InlineData("/jobs", "/jobs/7", "/lock", "/app/jobs/7")]
    [InlineData("/jobs", "/other", "/jobs/7/lock", "/app/other/jobs/7")]
    public async Task Paths_are_relative_to_the_connection_string(string below, string root, string path, string left)
    {
        var clock = new TestClock();
        await using var zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = clock });
        await using var plain = zk.CreateClient();
        await using var client = zk.CreateClient(
            options => options with { ConnectionString = $"{zk.ConnectionString}/app", ContainersBelow = [below] });

        await using (await new DistributedLock(client.WithRoot(root), path).AcquireAsync())
        {
            var same = new DistributedLock(plain.WithRoot("/app").WithRoot(root), path);
            Assert.Null(await same.TryAcquireAsync(TimeSpan.Zero));
        }

        clock.Advance(TimeSpan.FromMinutes(6));
        Assert.Empty((await plain.GetChildrenAsync(left)).Names);
    }

    [Theory]
    [InlineData("")]
    [InlineData("jobs")]
    [InlineData("/jobs/")]
    public void An_invalid_path_is_rejected(string path) => Assert.Throws<ArgumentException>(
        new ZooKeeperClientOptions { ConnectionString = "localhost", ContainersBelow = [path] }.Validate);

    [Fact]
    public void A_configuration_section_lists_paths_with_commas()
    {
        var section = new ConfigurationBuilder().AddInMemoryCollection().Build().GetSection("ZooKeeper");
        section["ContainersBelow"] = "/jobs, /orders";
        var settings = new ZooKeeperSettings();

        SettingsSection.Read(section, settings);

        Assert.Equal(["/jobs", "/orders"], settings.ToOptions().ContainersBelow);
    }
}
