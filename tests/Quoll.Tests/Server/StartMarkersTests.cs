using Quoll.Core.Roles;
using Quoll.Hosting;
using Quoll.Server.Config;
using Quoll.Server.Host;
using Quoll.Tests.Storage;

namespace Quoll.Tests.Server;

public sealed class StartMarkersTests
{
    [Fact]
    public void Each_refused_state_stops_the_start_and_no_other_does()
    {
        var files = new ServerFiles(new MemoryDisk(), LogFiles.Directory, LogFiles.Directory);
        var config = new ServerConfig { Storage = new() { DataDir = "/data", LogDir = "/data" } };
        var markers = new StartMarkers(config, files);

        Assert.All(Enum.GetValues<StartState>(), state => Assert.Equal(
            $"{state}".StartsWith("Refused", StringComparison.Ordinal),
            Record.Exception(() => markers.ThrowIfRefused(state)) is not null));
    }
}
