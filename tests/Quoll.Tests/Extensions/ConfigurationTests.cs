using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using Quoll.Client;
using Quoll.Extensions;
using Quoll.Testing;
using Quoll.Tests.Docs;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Extensions;

/// <summary>Znodes as configuration.</summary>
public sealed class ConfigurationTests : IDisposable
{
    private readonly string _copy = Path.GetTempFileName();

    public void Dispose() => File.Delete(_copy);

    [Fact]
    public async Task Znodes_are_settings_and_a_transaction_causes_one_reload()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient();
        await FillAsync(client);
        using var configuration = (ConfigurationRoot)Read(zk);
        Assert.Equal("blue", configuration["Colour"]);
        Assert.Equal("10", configuration["Limits:Items"]);

        var reloads = 0;
        var changed = new TaskCompletionSource();
        using var watching = ChangeToken.OnChange(configuration.GetReloadToken, () =>
        {
            Interlocked.Increment(ref reloads);
            changed.TrySetResult();
        });
        await client.CommitAsync(new Transaction().Set("/config/Colour", "red"u8.ToArray()).Delete("/config/Limits/Items"));
        await changed.Task.WaitAsync(TimeSpan.FromSeconds(20));

        Assert.Equal("red", configuration["Colour"]);
        Assert.Null(configuration["Limits:Items"]);
        Assert.Equal(1, reloads);
    }

    [Fact]
    public async Task Without_a_server_a_program_starts_with_the_last_settings()
    {
        await using (var zk = await Ensembles.StartAsync())
        {
            await using var client = zk.CreateClient();
            await FillAsync(client);
            using var before = (ConfigurationRoot)Read(zk);
        }

        await using var gone = await Ensembles.StartAsync();
        await gone.Servers[0].StopAsync();
        using var configuration = (ConfigurationRoot)Read(gone);

        Assert.Equal("blue", configuration["colour"]);
    }

    [Fact]
    public async Task The_health_of_a_provider_that_does_not_follow_says_how_to_replace_its_copy()
    {
        await using var zk = await Ensembles.StartAsync();
        await File.WriteAllTextAsync(_copy, """{ "Colour": "grey" }""");   // as 0.2.2318 wrote it, without a path
        await zk.Servers[0].StopAsync();

        using var configuration = (ConfigurationRoot)Read(zk, follows: false);

        var health = HealthCheckResult.Healthy().WithSettingsOf(configuration);
        Assert.Equal(("grey", HealthStatus.Degraded), (configuration["Colour"], health.Status));
        Assert.Contains("only a restart or IConfigurationRoot.Reload", health.Description, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/other")]
    [InlineData("/chroot/config")]
    public async Task The_copy_of_another_path_is_not_used(string earlier)
    {
        await using var zk = await Ensembles.StartAsync();
        LastGoodCopy.Write(_copy, earlier, new Dictionary<string, string?> { ["Colour"] = "grey" });
        await zk.Servers[0].StopAsync();

        Assert.Throws<InvalidOperationException>(() => Read(zk));
    }

    [Fact]
    public void An_invalid_path_is_refused_at_once() => Assert.Throws<ArgumentException>(() =>
        new ConfigurationBuilder().AddZooKeeper("config", options => options.Client.ConnectionString = "zk"));

    [Fact]
    public async Task Missing_required_settings_are_an_error()
    {
        await using var zk = await Ensembles.StartAsync();

        var error = Assert.Throws<InvalidOperationException>(() => Read(zk));

        Assert.Contains("/config", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_deletion_of_an_optional_path_is_logged_and_updates_the_copy()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient();
        await FillAsync(client);
        var logged = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var logs = LoggerFactory.Create(logging => logging.AddFakeLogging(fake => fake.OutputSink = line =>
        {
            if (line.Contains("/config was deleted", StringComparison.Ordinal))
                logged.TrySetResult();
        }));
        using var configuration = (ConfigurationRoot)Read(zk, isOptional: true, logs: logs);

        await client.CommitAsync(DeletionOfAll());

        await logged.Task.WaitAsync(TimeSpan.FromSeconds(20));
        Assert.Null(configuration["Colour"]);
        Assert.Empty(LastGoodCopy.TryRead(_copy, "/config", logs.CreateLogger(""))!);
    }

    [Fact]
    public async Task A_value_that_the_program_has_set_stays_until_its_znode_changes()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient();
        await FillAsync(client);
        using var configuration = (ConfigurationRoot)Read(zk, follows: false);
        (configuration["Colour"], configuration["Limits:Items"], configuration["Own"]) = ("mine", "5", "kept");

        await client.SetAsync("/config/Colour", "red");
        configuration.Reload();

        Assert.Equal(("red", "5"), (configuration["Colour"], configuration["Limits:Items"]));
        Assert.Equal("kept", configuration["Own"]);
        Assert.DoesNotContain("kept", await File.ReadAllTextAsync(_copy), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Settings_that_the_path_or_a_check_requires_are_kept_if_all_are_deleted(bool isOptional)
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient();
        await FillAsync(client);
        var refused = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var logs = LoggerFactory.Create(logging => logging.AddFakeLogging(fake => fake.OutputSink = line =>
        {
            if (line.Contains("was not updated: the znode does not exist", StringComparison.Ordinal))
                refused.TrySetResult();
        }));
        using var configuration = (ConfigurationRoot)Read(
            zk, isOptional ? settings => settings.GetRequiredSection("Colour") : null, isOptional, logs: logs);

        await client.CommitAsync(DeletionOfAll());
        await refused.Task.WaitAsync(TimeSpan.FromSeconds(20));
        Assert.Equal(("blue", "10"), (configuration["Colour"], configuration["Limits:Items"]));

        var changed = new TaskCompletionSource<string>();
        using var watching = ChangeToken.OnChange(configuration.GetReloadToken, () =>
        {
            if (configuration["Colour"] is { } colour)
                changed.TrySetResult(colour);
        });
        await client.CommitAsync(new Transaction().Create("/config").Create("/config/Colour", "green"u8.ToArray()));
        Assert.Equal("green", await changed.Task.WaitAsync(TimeSpan.FromSeconds(20)));
    }

    [Fact]
    public async Task A_callback_that_throws_does_not_prevent_later_changes()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient();
        await FillAsync(client);
        using var configuration = (ConfigurationRoot)Read(zk);
        var failed = new TaskCompletionSource();
        using var failing = configuration.GetReloadToken().RegisterChangeCallback(
            _ =>
            {
                failed.SetResult();
                throw new FormatException("what this program can't use");
            },
            null);
        await client.SetAsync("/config/Colour", "red"u8.ToArray());
        await failed.Task.WaitAsync(TimeSpan.FromSeconds(20));

        var changed = new TaskCompletionSource();
        using var watching = ChangeToken.OnChange(configuration.GetReloadToken, () => changed.TrySetResult());
        await client.SetAsync("/config/Colour", "green"u8.ToArray());
        await changed.Task.WaitAsync(TimeSpan.FromSeconds(20));

        Assert.Equal("green", configuration["Colour"]);
    }

    [Fact]
    public async Task Invalid_settings_are_not_applied()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient();
        await FillAsync(client);
        var refused = new TaskCompletionSource();
        using var configuration = (ConfigurationRoot)Read(zk, settings =>
        {
            if (settings["Colour"] == "seven")
                refused.TrySetResult();
            ArgumentOutOfRangeException.ThrowIfEqual(settings["Colour"], "seven");
        });
        var changed = new TaskCompletionSource();
        using var watching = ChangeToken.OnChange(configuration.GetReloadToken, () => changed.TrySetResult());

        await client.SetAsync("/config/Colour", "seven"u8.ToArray());
        await refused.Task.WaitAsync(TimeSpan.FromSeconds(20));
        await client.SetAsync("/config/Limits/Items", "20"u8.ToArray());
        Assert.Equal("blue", configuration["Colour"]);
        Assert.Equal("10", configuration["Limits:Items"]);
        Assert.False(changed.Task.IsCompleted);

        // A program that starts now uses the last valid settings. Once the settings are valid again, they are applied.
        using var later = (ConfigurationRoot)Read(zk, settings => ArgumentOutOfRangeException.ThrowIfEqual(settings["Colour"], "seven"));
        Assert.Equal("blue", later["Colour"]);
        await client.SetAsync("/config/Colour", "red"u8.ToArray());
        await changed.Task.WaitAsync(TimeSpan.FromSeconds(20));
        Assert.Equal("red", configuration["Colour"]);
        Assert.Equal("20", configuration["Limits:Items"]);
    }

    // This program references Quoll.Embedded, which must not end the wait.
    [Fact]
    public async Task An_optional_provider_without_a_copy_returns_only_with_valid_settings()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient();
        var refused = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var loading = Task.Factory.StartNew(
            ReadColour, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await refused.Task.WaitAsync(TimeSpan.FromMinutes(1));

        await FillAsync(client);

        Assert.Equal("blue", await loading.WaitAsync(TimeSpan.FromMinutes(1)));

        string? ReadColour()
        {
            using var configuration = (ConfigurationRoot)Read(zk, RequireColour, isOptional: true);
            return configuration["Colour"];
        }

        void RequireColour(IConfiguration settings)
        {
            refused.TrySetResult();
            settings.GetRequiredSection("Colour");
        }
    }

    [Fact]
    public async Task The_check_of_the_manual_fails_a_start_unless_there_is_a_copy()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient();
        await client.PutAsync("/config/Limit", "-1");
        Assert.Throws<InvalidOperationException>(() => Read(zk, SettingsSnippets.Check));
        await File.WriteAllTextAsync(_copy, """{ "Limit": "10" }""");

        using var configuration = (ConfigurationRoot)Read(zk, SettingsSnippets.Check);

        Assert.Equal("10", configuration["Limit"]);
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task A_copy_that_fails_the_check_is_not_used_and_the_log_says_why(bool isServerUp)
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient();
        await client.PutAsync("/config/IsOpen", "yes");
        Read(zk).Providers.OfType<IDisposable>().Single().Dispose();
        if (!isServerUp)
            await zk.Servers[0].StopAsync();
        ConcurrentQueue<string> lines = [];
        using var logs = LoggerFactory.Create(logging =>
            logging.AddFakeLogging(fake => fake.OutputSink = lines.Enqueue));

        Assert.Throws<InvalidOperationException>(() => Read(zk, SettingsSnippets.Check, logs: logs));

        Assert.Contains(lines, line => Regex.IsMatch(line, "is not used, because it fails the check: .*IsOpen"));
    }

    [Fact]
    public async Task A_listener_that_throws_degrades_the_health_until_a_change_suits_it()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient();
        await FillAsync(client);
        using var configuration = (ConfigurationRoot)Read(zk);
        using var watching = ChangeToken.OnChange(
            configuration.GetReloadToken, () => { _ = configuration.GetValue<int>("Limits:Items"); });

        foreach (var (value, status) in new[] { ("many", HealthStatus.Degraded), ("7", HealthStatus.Healthy) })
        {
            await client.SetAsync("/config/Limits/Items", value);
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            while (HealthCheckResult.Healthy().WithSettingsOf(configuration).Status != status)
                await client.SyncAsync("/", limit.Token);
        }
    }

    [Fact]
    public async Task A_byte_order_mark_is_no_part_of_a_value_and_two_znodes_with_one_key_cause_a_warning()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient();
        await FillAsync(client);
        await client.PutAsync("/config/Currency", "\uFEFFJPY");
        await client.PutAsync("/config/Empty", "\uFEFF");
        await client.PutAsync("/config/colour", "red");
        ConcurrentQueue<string> lines = [];
        using var logs = LoggerFactory.Create(logging =>
            logging.AddFakeLogging(fake => fake.OutputSink = lines.Enqueue));

        using var configuration = (ConfigurationRoot)Read(zk, logs: logs);

        Assert.Equal(("JPY", null), (configuration["Currency"], configuration["Empty"]));
        var (ignored, used) = configuration["Colour"] == "red" ? ("Colour", "colour") : ("colour", "Colour");
        Assert.Contains(lines, line =>
            Regex.IsMatch(line, $"/config/{ignored} was not .* /config/{used} gives the same"));
    }

    [Fact]
    public async Task A_failed_start_closes_its_connection()
    {
        await using var zk = await Ensembles.StartAsync();
        var stream = default(Stream);

        Assert.Throws<InvalidOperationException>(
            () => Read(zk, connect: async (host, port, token) => stream = await zk.ConnectAsync(host, port, token)));

        Assert.Throws<ObjectDisposedException>(() => stream!.Read(new byte[1]));
    }

    [Fact]
    public async Task Optional_settings_are_applied_once_the_program_may_read_them()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var owner = zk.CreateClient(options => options with { Credentials = [Credential.Digest("owner", "secret")] });
        await owner.CreateAsync("/config", default, new CreateOptions { Acl = AclEntry.Creator });
        await File.WriteAllTextAsync(_copy, "{}");
        using var configuration = (ConfigurationRoot)Read(zk, isOptional: true);
        var changed = new TaskCompletionSource();
        using var watching = ChangeToken.OnChange(configuration.GetReloadToken, () => changed.TrySetResult());

        await owner.CreateAsync("/config/Colour", "red"u8.ToArray(), new CreateOptions { Acl = AclEntry.Open });
        await owner.SetAclAsync("/config", AclEntry.Open);
        await changed.Task.WaitAsync(TimeSpan.FromSeconds(20));

        Assert.Equal("red", configuration["Colour"]);
    }

    [Fact]
    public async Task A_reload_reads_the_current_settings()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient();
        await FillAsync(client);
        using var configuration = (ConfigurationRoot)Read(zk, follows: false);
        await client.SetAsync("/config/Colour", "red"u8.ToArray());
        Assert.Equal("blue", configuration["Colour"]);

        configuration.Reload();

        Assert.Equal("red", configuration["Colour"]);
    }

    [Fact]
    public async Task An_invalid_first_setting_does_not_prevent_later_ones()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient();
        await client.CreateAsync("/config");
        var refused = new TaskCompletionSource();
        using var configuration = (ConfigurationRoot)Read(zk, settings =>
        {
            if (settings["Colour"] == "seven")
                refused.TrySetResult();
            ArgumentOutOfRangeException.ThrowIfEqual(settings["Colour"], "seven");
        });
        var changed = new TaskCompletionSource();
        using var watching = ChangeToken.OnChange(configuration.GetReloadToken, () => changed.TrySetResult());
        await client.CreateAsync("/config/Colour", "seven"u8.ToArray());
        await refused.Task.WaitAsync(TimeSpan.FromSeconds(20));

        await client.SetAsync("/config/Colour", "red"u8.ToArray());
        await changed.Task.WaitAsync(TimeSpan.FromSeconds(20));

        Assert.Equal("red", configuration["Colour"]);
    }

    private static async Task FillAsync(ZooKeeperClient client) => await client.CommitAsync(new Transaction()
        .Create("/config")
        .Create("/config/Colour", "blue"u8.ToArray())
        .Create("/config/Limits")
        .Create("/config/Limits/Items", "10"u8.ToArray()));

    private static Transaction DeletionOfAll() => new Transaction()
        .Delete("/config/Colour").Delete("/config/Limits/Items").Delete("/config/Limits").Delete("/config");

    private IConfigurationRoot Read(
        TestEnsemble zk, Action<IConfiguration>? check = null, bool isOptional = false, bool follows = true,
        Func<string, int, CancellationToken, ValueTask<Stream>>? connect = null, ILoggerFactory? logs = null) =>
        new ConfigurationBuilder()
        .AddZooKeeper("/config", options =>
        {
            options.Client.ConnectionString = zk.ConnectionString;
            options.Client.Adjust = client => client with { Connect = connect ?? zk.ConnectAsync };
            options.LoadTimeout = TimeSpan.FromSeconds(zk.Servers[0].IsRunning ? 60 : 2);
            options.LastGoodCopy = _copy;
            (options.Check, options.LoggerFactory) = (check, logs);
            (options.Optional, options.ReloadOnChange) = (isOptional, follows);
        })
        .Build();
}
