using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Quoll.Client;
using Quoll.Client.Session;
using Quoll.Recipes;

namespace Quoll.Extensions;

/// <summary>Configuration from znodes. Settings stay in use until others are read: a lost connection, an ended session or the deletion of a
/// required znode changes nothing.</summary>
internal sealed class ZooKeeperConfigurationProvider : ConfigurationProvider, IDisposable
{
    private const string NoServer = "the provider has no address, and no embedded server has started.";
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(30);

    /// <summary>The longest wait of a leader. A request for a run of a job waits 15 s for the leader.</summary>
    private static readonly TimeSpan MaxWaitOfLeader = TimeSpan.FromSeconds(10);

    private readonly string _path;
    private readonly ZooKeeperConfigurationOptions _options;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private volatile ZooKeeperClientOptions _clientOptions;
    private Task? _following;
    private volatile MissedSettings? _missed;

    public ZooKeeperConfigurationProvider(string path, ZooKeeperConfigurationOptions options)
    {
        (_path, _options) = (path, options);
        var client = options.Client.ToOptions();
        _clientOptions = client with { LoggerFactory = client.LoggerFactory ?? options.LoggerFactory };
        var loggers = options.LoggerFactory ?? client.LoggerFactory;
        _logger = (ILogger?)loggers?.CreateLogger<ZooKeeperConfigurationProvider>() ?? new StandardErrorLogger();
        options.Client.UnknownKeys.ForEach(key => _logger.KeyIgnored(key.Path));
        // A client with a logger warns by itself.
        if (_clientOptions.LoggerFactory is null)
            _clientOptions.WarnOfEmptyDigest(_logger);
    }

    /// <summary>True until a provider without an address has received one.</summary>
    public bool LacksServers => ZooKeeperSettings.LacksServers(_clientOptions.ConnectionString);

    private TimeProvider Time => _clientOptions.TimeProvider;

    /// <summary>
    /// Waits until a host's providers have applied the changes that they missed, so that a new leader begins with the
    /// stored settings. Only providers that name a server of the leader's client count: that client has just reached a
    /// server, so they will soon. A provider of other servers could delay each failover.
    /// </summary>
    public static Task CatchUpAsync(
        IConfiguration? configuration, ZooKeeperClient client, ILogger logger, CancellationToken cancellation) =>
        Task.WhenAll(AllIn(configuration).Select(provider => provider.CatchUpAsync(client, logger, cancellation)));

    // The framework has no asynchronous way to load configuration, neither at the start nor in Reload().
    public override void Load()
    {
        // An embedded server starts only after the configuration is loaded, so waiting for it would be in vain.
        if (!LacksServers)
            Task.Run(LoadAsync).GetAwaiter().GetResult();
        else if (!TryTakeLastGoodCopy(NoServer))
            _ = WarnIfNoServerStartsAsync();
    }

    /// <summary>
    /// Reads the settings in the background, from the servers of the application's client. That client also gives the
    /// root, the login and TLS, unless the provider has its own.
    /// </summary>
    public void ConnectLike(ZooKeeperClientOptions application)
    {
        var own = _clientOptions;
        _clientOptions = own with
        {
            ConnectionString = string.IsNullOrEmpty(own.ConnectionString)
                ? application.ConnectionString
                : application.ConnectionString.Split('/')[0] + own.ConnectionString,
            Credentials = own.Credentials.Count > 0 ? own.Credentials : application.Credentials,
            Tls = own.Tls ?? application.Tls,
            Connect = own.Connect ?? application.Connect,
        };
        var client = new ZooKeeperClient(_clientOptions);
        _following = FollowAsync(client, new MissedSettings(NewCache(client)));
    }

    public void Dispose() => _stop.Cancel();

    private static IEnumerable<ZooKeeperConfigurationProvider> AllIn(IConfiguration? configuration) =>
        ((configuration as IConfigurationRoot)?.Providers ?? []).SelectMany(provider => provider switch
        {
            ZooKeeperConfigurationProvider own => [own],
            ChainedConfigurationProvider chained => AllIn(chained.Configuration),
            _ => [],
        });

    private static IEnumerable<ServerAddress> ServersOf(ZooKeeperClientOptions options) =>
        ServerAddresses.Parse(options.ConnectionString).Servers;

    private async Task CatchUpAsync(ZooKeeperClient client, ILogger logger, CancellationToken cancellation)
    {
        if (_missed is not { } missed || !ServersOf(_clientOptions).Intersect(ServersOf(client.Options)).Any())
            return;
        var isShorter = _options.LoadTimeout != Timeout.InfiniteTimeSpan && _options.LoadTimeout < MaxWaitOfLeader;
        var limit = isShorter ? _options.LoadTimeout : MaxWaitOfLeader;
        if (!await missed.TryAwaitAsync(limit, cancellation).ConfigureAwait(false))
            logger.LeadsWithoutSettings(_path, limit.TotalSeconds);
    }

    private async Task WarnIfNoServerStartsAsync()
    {
        await Task.Delay(_options.LoadTimeout, Time, _stop.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (LacksServers && !_stop.IsCancellationRequested)
            _logger.ConfigurationNotRead(_path, NoServer);
    }

    // Each load uses a new client. The provider keeps the first one to follow changes, and closes the others.
    private async Task LoadAsync()
    {
        var client = new ZooKeeperClient(_clientOptions);
        var cache = NewCache(client);
        var missed = new MissedSettings(cache);
        try
        {
            if (await ReadAsync(client, missed).ConfigureAwait(false) is { } why)
                StartWithout(why);
        }
        catch
        {
            await CloseAsync(client, cache).ConfigureAwait(false);
            throw;
        }

        if (_options.ReloadOnChange && _following is null)
            _following = FollowAsync(client, missed);
        else
            await CloseAsync(client, cache).ConfigureAwait(false);
    }

    // A recursive watch does not report a new znode that the client may not read, but a watch on its parent does.
    private TreeCache NewCache(ZooKeeperClient client) =>
        new(client, _path, new TreeCacheOptions { WatchesEachToo = true, OnUnreadable = _logger.SettingNotReadable });

    // Returns null if the settings are valid, and otherwise the reason why they were not read.
    private async Task<string?> ReadAsync(ZooKeeperClient client, MissedSettings missed)
    {
        var cache = missed.Cache;
        try
        {
            await cache.Ready.WaitAsync(_options.LoadTimeout, Time, _stop.Token).ConfigureAwait(false);
            if (cache.Snapshot.Root is null && client is { Root: "", Options.Tls: not null })
                _logger.MayLackRoot(_path);
            return missed.Apply(snapshot => TryTake(snapshot, out _));
        }
        catch (TimeoutException)
        {
            return $"no server at '{_clientOptions.ConnectionString}' returned the znodes within "
                + $"{_options.LoadTimeout.TotalSeconds} s. {client.LastAttempt}".TrimEnd();
        }
        catch (ZooKeeperException e)
        {
            return e.Message;
        }
    }

    // Settings that were loaded before stay in place.
    private void StartWithout(string why)
    {
        if (Data.Count == 0 && TryTakeLastGoodCopy(why))
            return;
        if (Data.Count == 0 && !_options.Optional)
            throw new InvalidOperationException($"The configuration below {_path} was not read: {why}");
        _logger.ConfigurationNotRead(_path, why);
    }

    // The cache ends if the server refuses the first read. The ACL may change, so this loop tries again.
    private async Task FollowAsync(ZooKeeperClient client, MissedSettings missed)
    {
        var pause = FirstPause;
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                _missed = missed;
                await foreach (var _ in missed.Cache.ObserveSnapshotsAsync(_stop.Token).ConfigureAwait(false))
                {
                    pause = FirstPause;
                    await missed.DebounceAsync(_options.Debounce, Time, _stop.Token).ConfigureAwait(false);
                    if (missed.Apply(TryReload) is { } why)
                        _logger.ConfigurationNotRead(_path, why);
                    if (_options.ReloadOnChange)
                        continue;
                    await CloseAsync(client, missed.Cache).ConfigureAwait(false);
                    return;
                }
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                break;
            }
            catch (ZooKeeperException e)
            {
                _logger.ConfigurationNotRead(_path, e.Message);
            }
            finally
            {
                _missed = null;
            }

            await Task.Delay(pause, Time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            pause = pause * 2 < MaxPause ? pause * 2 : MaxPause;
            await missed.Cache.DisposeAsync().ConfigureAwait(false);
            missed = new MissedSettings(NewCache(client));
        }

        await CloseAsync(client, missed.Cache).ConfigureAwait(false);
    }

    // Returns null if the settings are valid, and otherwise the reason why they are not.
    private string? TryReload(TreeSnapshot snapshot)
    {
        var why = TryTake(snapshot, out var isNew);
        if (isNew)
            NotifyListeners();
        return why;
    }

    private void NotifyListeners()
    {
        try
        {
            OnReload();
        }
        catch (AggregateException e)
        {
            // A failing listener must not end the loop: the next change may suit it.
            _logger.ListenerFailed(e, _path);
        }
    }

    // Returns null if the settings are valid, and otherwise the reason why they are not.
    private string? TryTake(TreeSnapshot snapshot, out bool isNew)
    {
        isNew = false;
        if (snapshot.Root is not { } root)
        {
            isNew = _options.Optional && Replace([]);
            return _options.Optional ? null : "the znode does not exist.";
        }

        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, child) in root.Children)
            Add(name, child, settings);
        if (FindFault(settings) is { } fault)
            return fault;
        isNew = Replace(settings);
        if (isNew)
            Keep(settings);
        return null;
    }

    // Any exception of the program's check means that the settings are invalid.
    private string? FindFault(Dictionary<string, string?> settings)
    {
        try
        {
            _options.Check?.Invoke(new ConfigurationBuilder().AddInMemoryCollection(settings).Build());
            return null;
        }
        catch (Exception e)
        {
            return e.Message;
        }
    }

    private static void Add(string key, CachedZnode znode, Dictionary<string, string?> settings)
    {
        if (znode.Data.Length > 0)
            settings[key] = Encoding.UTF8.GetString(znode.Data.Span);
        foreach (var (name, child) in znode.Children)
            Add(ConfigurationPath.Combine(key, name), child, settings);
    }

    private bool Replace(Dictionary<string, string?> settings)
    {
        if (settings.Count == Data.Count && settings.All(setting => Data.TryGetValue(setting.Key, out var value) && value == setting.Value))
            return false;
        Data = settings;
        return true;
    }

    private bool TryTakeLastGoodCopy(string why)
    {
        if (_options.LastGoodCopy is not { } file || LastGoodCopy.TryRead(file) is not { } settings)
            return false;
        _logger.ConfigurationNotRead(_path, $"{why} Using the copy in {file}.");
        Data = settings;
        return true;
    }

    private void Keep(Dictionary<string, string?> settings)
    {
        if (_options.LastGoodCopy is not { } file)
            return;
        try
        {
            LastGoodCopy.Write(file, settings);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The new settings are in use. Only the copy is outdated.
            _logger.CopyNotWritten(file, e.Message);
        }
    }

    private static async Task CloseAsync(ZooKeeperClient client, TreeCache cache)
    {
        await cache.DisposeAsync().ConfigureAwait(false);
        await client.DisposeAsync().ConfigureAwait(false);
    }
}
