using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Quoll.Client;
using Quoll.Extensions;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Extensions;

/// <summary>Configuration with secrets, and the warnings about what was not applied.</summary>
/// <remarks>These tests run alone, because some replace the standard error of the process.</remarks>
[CollectionDefinition(nameof(ProtectedSettingsTests), DisableParallelization = true)]
[Collection(nameof(ProtectedSettingsTests))]
public sealed class ProtectedSettingsTests : IAsyncLifetime
{
    private static readonly CreateOptions Private = new() { Acl = AclEntry.Creator };
    private readonly ConfigurationManager _settings = new();
    private readonly Warnings _log = new();
    private readonly string _copy = Path.GetTempFileName();
    private TestEnsemble _zk = null!;
    private ZooKeeperClient _owner = null!;

    public async ValueTask InitializeAsync()
    {
        _zk = await Ensembles.StartAsync();
        _owner = _zk.CreateClient(options => options with { Credentials = [Credential.Digest("bob", "secret")] });
        await _owner.CreateAsync("/config");
        await _owner.CreateAsync("/config/Mail", "on");
        await _owner.CreateAsync("/config/Database", "production", Private);
    }

    public async ValueTask DisposeAsync()
    {
        _settings.Dispose();
        _log.Dispose();
        File.Delete(_copy);
        await _owner.DisposeAsync();
        await _zk.DisposeAsync();
    }

    [Fact]
    public async Task A_warning_names_an_unreadable_znode_at_the_start_and_when_it_is_created_later()
    {
        Add();
        Assert.Equal("on", _settings["Mail"]);
        await _log.WaitForAsync("/config/Database");

        await _owner.CreateAsync("/config/Mail/Password", "example", Private);
        await _log.WaitForAsync("/config/Mail/Password");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_hidden_setting_throws_in_place_of_its_default_and_the_others_work(bool usesCopy)
    {
        await _owner.CreateAsync("/config/Pay");
        await _owner.CreateAsync("/config/Pay/Key", "example", Private);
        _settings["Database"] = "default";
        if (usesCopy)
        {
            Add(options => options.LastGoodCopy = _copy);
            _settings.Sources.RemoveAt(1);
            await _zk.Servers[0].StopAsync();
        }

        Add(options => (options.LastGoodCopy, options.LoadTimeout) = (_copy, TimeSpan.FromSeconds(usesCopy ? 0 : 60)));

        Assert.Equal(("on", null), (_settings["Mail"], _settings["DatabaseName"]));
        AssertUnreadable(() => _settings["database"]);
        AssertUnreadable(() => _settings["Database:Host"]);
        AssertUnreadable(() => _settings.GetSection("Pay").Get<Payment>());
    }

    [Fact]
    public void The_copy_overrides_no_other_source_if_its_reader_knows_no_hidden_settings()
    {
        Add(options => options.LastGoodCopy = _copy);
        using var earlier = new ConfigurationManager { ["Database"] = "default" };

        earlier.AddInMemoryCollection(JsonSerializer.Deserialize<Dictionary<string, string?>>(File.ReadAllText(_copy)));

        Assert.Equal(("on", "default"), (earlier["Mail"], earlier["Database"]));
    }

    [Fact]
    public async Task A_program_can_list_its_settings_beside_a_hidden_one()
    {
        await _owner.CreateAsync("/config/Pay");
        await _owner.CreateAsync("/config/Pay/Key", "example", Private);

        Add();

        Assert.Equal([new("Mail", "on")], _settings.AsEnumerable());
    }

    [Fact]
    public async Task A_hidden_setting_that_is_deleted_no_longer_throws()
    {
        Add();

        await ChangeAsync(() => _owner.DeleteAsync("/config/Database").AsTask());

        Assert.Null(_settings["Database"]);
    }

    [Fact]
    public async Task Settings_that_are_hidden_later_keep_their_values()
    {
        await _owner.PutAsync("/config/Pay/Key", "example");
        Add(options => options.ReloadOnChange = false);
        await _owner.SetAclAsync("/config/Pay", AclEntry.Creator);
        await _owner.SetAsync("/config/Mail", "off");

        ((IConfigurationRoot)_settings).Reload();

        Assert.Equal(("off", "example", null), (_settings["Mail"], _settings["Pay:Key"], _settings["Pay"]));
        await _log.WaitForAsync("/config/Pay was not loaded");
    }

    [Fact]
    public async Task Data_that_is_not_utf8_is_never_a_value()
    {
        byte[] latin1 = [(byte)'B', 0xE4, (byte)'r'];
        await _owner.CreateAsync("/config/Name", latin1);
        Add();
        AssertUnreadable(() => _settings["Name"]);
        await _log.WaitForAsync("/config/Name was not loaded as a setting, because its data is not UTF-8");

        await _owner.SetAsync("/config/Mail", latin1);
        await ChangeAsync(() => _owner.SetAsync("/config/Name", "Bär").AsTask());

        Assert.Equal(("Bär", "on"), (_settings["Name"], _settings["Mail"]));
    }

    [Fact]
    public void A_setting_that_has_become_unreadable_keeps_the_value_of_the_copy_over_a_restart()
    {
        File.WriteAllText(_copy, """{"Database":"last read","Mail":"off","Deleted":"x"}""");

        Add(options => options.LastGoodCopy = _copy);

        Assert.Equal(("last read", "on", null), (_settings["Database"], _settings["Mail"], _settings["Deleted"]));
        Assert.Contains("last read", File.ReadAllText(_copy), StringComparison.Ordinal);
    }

    [Fact]
    public void A_check_can_require_a_protected_setting() =>
        Assert.Throws<InvalidOperationException>(
            () => Add(options => options.Check = settings => settings.GetRequiredSection("Database")));

    [Theory]
    [InlineData(true, null, "production")]
    [InlineData(true, "eve:other", null)]
    [InlineData(false, null, null)]
    public void The_login_of_the_application_is_the_default_for_its_servers(bool same, string? own, string? expected)
    {
        _settings["ZooKeeper:ConnectionString"] = same ? $"{_zk.ConnectionString}/app" : "elsewhere:2181";
        _settings["ZooKeeper:Digest"] = "bob:secret";
        _settings["ZooKeeper:NodeAcl"] = "read by the program itself";

        Add(options => options.Client.Digest = own);

        if (expected is null)
            AssertUnreadable(() => _settings["Database"]);
        else
            Assert.Equal(expected, _settings["Database"]);
    }

    [Theory]
    [InlineData("Tls", true)]
    [InlineData("UseTls", false)]
    public void The_login_of_the_application_is_not_used_without_its_tls(string key, bool isUsed)
    {
        _settings.AddCommandLine(["zk:ConnectionString=zk", "zk:Digest=bob:secret", $"zk:{key}=true"]);
        var client = new ZooKeeperSettings { ConnectionString = "zk" };

        ApplicationLogin.CopyTo(client, _settings.GetSection("zk"));

        Assert.Equal((isUsed, isUsed), (client.Digest is not null, client.Tls));
    }

    [Fact]
    public void A_section_with_any_name_can_give_the_login()
    {
        _settings["West:Digest"] = "bob:secret";

        _settings.AddZooKeeper("/config", _settings.GetSection("West"), options => Connect(options.Client));

        Assert.Equal("production", _settings["Database"]);
    }

    [Fact]
    public void Only_its_owner_may_read_the_last_good_copy()
    {
        File.WriteAllText($"{_copy}.tmp", "left by a crash");

        Add(options => (options.Client.Digest, options.LastGoodCopy) = ("bob:secret", _copy));

        Assert.Contains("production", File.ReadAllText(_copy), StringComparison.Ordinal);
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_copy));
    }

    [Fact]
    public void Without_a_logger_a_rejected_check_is_reported_on_standard_error()
    {
        var errors = ErrorsOfAdding(options => options.Check = _ => throw new FormatException("Mail is not a host"));

        Assert.Contains("/config was not updated: Mail is not a host", errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("bob:secret", false)]
    public void Without_a_logger_an_empty_digest_is_reported_on_standard_error(string digest, bool isEmpty)
    {
        var errors = ErrorsOfAdding(options => options.Client.Digest = digest);

        Assert.Equal(isEmpty, errors.Contains("Digest login has an empty password", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_warning_names_a_key_that_the_client_ignores()
    {
        _settings["ZooKeeper:LockPath"] = "/locks";
        await using var services = new ServiceCollection().AddSingleton<ILoggerFactory>(_log)
            .AddZooKeeper(_settings.GetSection("ZooKeeper")).AddZooKeeper(Connect).BuildServiceProvider();

        await services.GetRequiredService<ZooKeeperClient>().GetSessionAsync();

        await _log.WaitForAsync("ZooKeeper:LockPath");
    }

    private static void AssertUnreadable(Func<object?> read) => Assert.Contains(
        "was not read", Assert.Throws<InvalidOperationException>(read).Message, StringComparison.Ordinal);

    private async Task ChangeAsync(Func<Task> change)
    {
        var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var watching = ((IConfiguration)_settings).GetReloadToken()
            .RegisterChangeCallback(_ => changed.TrySetResult(), null);
        await change();
        await changed.Task.WaitAsync(TimeSpan.FromMinutes(1));
    }

    private void Connect(ZooKeeperSettings client)
    {
        client.ConnectionString = _zk.ConnectionString;
        client.Adjust = options => options with { Connect = _zk.ConnectAsync };
    }

    private string ErrorsOfAdding(Action<ZooKeeperConfigurationOptions> configure)
    {
        _settings["environment"] = "Development";
        var original = Console.Error;
        using var errors = new StringWriter();
        Console.SetError(errors);
        try
        {
            Add(options =>
            {
                (options.LoggerFactory, options.Optional, options.ReloadOnChange) = (null, true, false);
                configure(options);
            });
        }
        finally
        {
            Console.SetError(original);
        }

        return errors.ToString();
    }

    private void Add(Action<ZooKeeperConfigurationOptions>? configure = null) =>
        _settings.AddZooKeeper("/config", options =>
        {
            Connect(options.Client);
            options.LoggerFactory = _log;
            configure?.Invoke(options);
        });

    private sealed class Payment
    {
        public string Key { get; set; } = "default";
    }

    private sealed class Warnings : ILoggerFactory, ILogger
    {
        private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();

        public async Task WaitForAsync(string text) => await _lines.Reader.ReadAllAsync()
            .FirstAsync(line => line.Contains(text, StringComparison.Ordinal))
            .AsTask().WaitAsync(TimeSpan.FromMinutes(1));

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose() => _lines.Writer.TryComplete();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) => _lines.Writer.TryWrite(formatter(state, exception));
    }
}
