using Quoll.Extensions;

namespace Microsoft.Extensions.Configuration;

/// <summary>Adds znodes as a source of configuration.</summary>
public static class ZooKeeperConfiguration
{
    /// <summary>Adds the znodes below a znode as settings. The key of a setting is the znode's relative path, with colons for slashes. The
    /// value is its data as UTF-8 text. Znodes without data are not settings.</summary>
    /// <param name="builder">The program's configuration.</param>
    /// <param name="path">The znode. Its own data is not a setting.</param>
    /// <param name="configure">Sets <c>Client.ConnectionString</c> and other options.</param>
    /// <remarks>If the builder is a <see cref="ConfigurationManager"/> whose section <c>ZooKeeper</c> names the same
    /// servers, a client without a login uses that section's login and TLS settings.</remarks>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public static IConfigurationBuilder AddZooKeeper(
        this IConfigurationBuilder builder, string path, Action<ZooKeeperConfigurationOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        var options = new ZooKeeperConfigurationOptions();
        configure(options);
        if (builder is IConfiguration application)
            ApplicationLogin.CopyTo(options.Client, application.GetSection("ZooKeeper"));
        options.Client.Validate();
        return builder.Add(new Source(path, options));
    }

    /// <summary>Adds the znodes below a znode as settings, read by a client with the settings of a section.</summary>
    /// <param name="builder">The program's configuration.</param>
    /// <param name="path">The znode. Its own data is not a setting.</param>
    /// <param name="section">The servers, the login and other <see cref="ZooKeeperSettings"/>.</param>
    /// <param name="configure">Changes the options after the section was read.</param>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    /// <exception cref="InvalidOperationException">The section is invalid.</exception>
    public static IConfigurationBuilder AddZooKeeper(
        this IConfigurationBuilder builder, string path, IConfiguration section,
        Action<ZooKeeperConfigurationOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(section);
        return builder.AddZooKeeper(path, options =>
        {
            SettingsSection.Read(section, options.Client);
            configure?.Invoke(options);
        });
    }

    private sealed class Source(string path, ZooKeeperConfigurationOptions options) : IConfigurationSource
    {
        public IConfigurationProvider Build(IConfigurationBuilder builder) => new ZooKeeperConfigurationProvider(path, options);
    }
}
