using System.Globalization;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Faults;

/// <summary>Another client of the same server, which must be served during all faults, and must not lose a write.</summary>
internal sealed class Witness : IDisposable
{
    private const string Path = "/witness";
    private readonly RawSession _session;
    private int _writes;

    private Witness(RawSession session) => _session = session;

    public RawSession Session => _session;

    public static async Task<Witness> OpenAsync(ServerProcess server)
    {
        var witness = new Witness(await RawSession.OpenAsync(server.Port));

        // On a busy machine, the steps between two checks can take longer than the session's timeout.
        witness._session.PingsWhenIdle = true;
        Assert.Equal(ErrorCode.Ok, (await witness._session.CreateAsync(Path, "0")).Error);
        return witness;
    }

    /// <summary>Checks that the last write is there.</summary>
    public async Task ReadAsync() => Assert.Equal(_writes, (await _session.GetAsync(Path))!.Version);

    /// <summary>Writes once more, and checks the data and the number of writes.</summary>
    public async Task CheckAsync()
    {
        var data = (_writes + 1).ToString(CultureInfo.InvariantCulture);
        Assert.Equal(ErrorCode.Ok, (await _session.SetAsync(Path, data, _writes)).Error);
        _writes++;
        var state = await _session.GetAsync(Path);
        Assert.Equal((_writes, data), (state!.Version, state.Data));
    }

    public async Task MakeAsync(string path, int bytes = 0) =>
        Assert.Equal(ErrorCode.Ok, (await _session.CreateAsync(path, new string('x', bytes))).Error);

    public Task UntilGoneAsync(string path, ServerProcess server) => Deadline.UntilAsync(
        TimeSpan.FromSeconds(60), $"{path} is gone", async () => await _session.GetAsync(path) is null, () => server.Output);

    public void Dispose() => _session.Dispose();
}
