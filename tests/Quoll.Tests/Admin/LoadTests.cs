using System.Text;
using Quoll.Admin.Api;
using Quoll.Admin.Shapes;
using Quoll.Protocol;
using Quoll.Server.Loop;

namespace Quoll.Tests.Admin;

public class LoadTests
{
    private const long Start = 1_000_000;

    private readonly RequestSamples _samples = new();
    private readonly RequestMeter[] _meters = [new(1), new(2), new(3)];

    [Fact]
    public void A_quiet_server_counts_exactly_and_forgets()
    {
        for (var i = 0; i < 10; i++)
            Send(1, Start + i, Frame(OpCode.GetChildren2, "/a"));

        var load = LoadAt(Start + 4000);

        Assert.False(load.Sampled);
        Assert.Equal([new LoadRow("zk", "0x1", "10.0.0.1", "getChildren", "/a", 2, 36)], load.Rows);
        Assert.Empty(LoadAt(Start + 6000).Rows);
    }

    [Fact]
    public void Rates_are_estimated_from_few_samples_even_if_requests_alternate()
    {
        var (get, set) = (Frame(OpCode.GetData, "/hot"), Frame(OpCode.SetData, "/warm"));
        for (var i = 0; i < 2_000_000; i++)
            Send(1, Start + (i / 400), i % 4 == 0 ? set : get);

        var load = LoadAt(Start + 4999);

        Assert.True(load.Sampled);
        Assert.InRange(_samples.Read(Start + 4999).Count, 1000, 2500);
        Assert.Equal(["/hot", "/warm"], load.Rows.Select(row => row.Path));
        Assert.InRange(load.Rows[0].RequestsPerSecond, 250_000, 350_000);
        Assert.InRange(load.Rows[1].RequestsPerSecond, 70_000, 130_000);
        Assert.InRange(_meters[1].RateAt(Start + 4999), 399_000, 401_000);
        Assert.Equal(0, _meters[1].RateAt(Start + 7500));
    }

    [Fact]
    public void A_client_that_spreads_over_many_paths_comes_before_one_with_a_single_path()
    {
        for (var i = 0; i < 20; i++)
            Send(1, Start, Frame(OpCode.Create, $"/app/jobs/{i}/state"));
        for (var i = 0; i < 5; i++)
            Send(2, Start, Frame(OpCode.Exists, "/config"));

        var load = LoadAt(Start, limit: 1);

        Assert.True(load.More);
        Assert.Equal(("/app/jobs/*", 4), (load.Rows[0].Path, load.Rows[0].RequestsPerSecond));
    }

    [Fact]
    public void One_sample_of_a_busy_server_names_only_a_path_that_others_confirm()
    {
        string[] paths = ["/a/1", "/a/2", "/a/3", "/hot", "/hot", "/hot"];

        var load = LoadRows.Of("zk", [.. paths.Select((path, id) => new RequestSample(0, id, "", 64) { Path = path })]);

        Assert.Equal(["/a/*", "/hot"], load.Rows.Select(row => row.Path).Distinct());
    }

    [Fact]
    public void Long_paths_are_cut_and_other_bytes_are_no_paths()
    {
        Send(1, Start, Frame(OpCode.GetData, $"/long/{new string('x', 200)}"));
        Send(1, Start, Frame(OpCode.Sasl, "/a secret"));
        Send(1, Start, Frame(OpCode.Delete, "/short")[..^1]);
        Send(1, Start, Frame(OpCode.Multi, "/a"));
        Send(0, Start, Frame(OpCode.GetData, "/a password"));

        Assert.Equal(["/long/*", null, null, null, null], _samples.Read(Start).Select(sample => sample.Path));
    }

    private static byte[] Frame(OpCode operation, string path) =>
        [0, 0, 0, 1, 0, 0, 0, (byte)operation, 0, 0, 0, (byte)path.Length, .. Encoding.UTF8.GetBytes(path)];

    private LoadAnswer LoadAt(long now, int limit = 10) =>
        LoadRows.Merge([("zk", LoadRows.Of("zk", _samples.Read(now)))], limit);

    private void Send(int session, long now, byte[] frame)
    {
        _meters[session].Advance(now);
        _samples.Advance(now);
        if (_meters[session].Count(_samples.Shift))
            _samples.Add(new RequestSample(now, session, "10.0.0.1", 1 << _samples.Shift), frame);
    }
}
