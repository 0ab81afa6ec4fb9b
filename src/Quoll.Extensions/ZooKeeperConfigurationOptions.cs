using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Quoll.Extensions;

/// <summary>The options for reading configuration from znodes.</summary>
public sealed class ZooKeeperConfigurationOptions
{
    /// <summary>The settings of the client that reads the configuration. It is a separate client, since a program reads its configuration
    /// before it creates its services.</summary>
    public ZooKeeperSettings Client { get; } = new();

    /// <summary>True if the program may start without this configuration. If not, the start fails when the znode does not exist or cannot
    /// be read.</summary>
    public bool Optional { get; set; }

    /// <summary>True if the provider applies changes while the program runs.</summary>
    public bool ReloadOnChange { get; set; } = true;

    /// <summary>The provider waits this long after a change for further ones, to apply them together.</summary>
    public TimeSpan Debounce { get; set; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The program's start waits at most this long for this configuration. So does a leader service or a job before
    /// each term, if the provider has missed changes, but never for more than ten seconds.
    /// </summary>
    public TimeSpan LoadTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Checks new settings. If it throws, they are not applied, and the previous ones stay in use. Null for no check.</summary>
    public Action<IConfiguration>? Check { get; set; }

    /// <summary>A file that keeps the last settings, for a start while no server can be reached; null for none.
    /// Only its owner may read it.</summary>
    public string? LastGoodCopy { get; set; }

    /// <summary>Creates the log; null to print warnings and errors on standard error.</summary>
    public ILoggerFactory? LoggerFactory { get; set; }
}
