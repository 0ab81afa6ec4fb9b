using System.Buffers.Binary;
using System.Text;
using Quoll.Protocol;

namespace Quoll.Server.Loop;

/// <summary>A request that stands for <paramref name="Weight"/> requests.</summary>
/// <param name="At">Its time by <see cref="RequestMeter.Now"/>.</param>
/// <param name="Session">0 for the first frame of a connection.</param>
/// <param name="Address">The client's address, without its port.</param>
/// <param name="Weight">One in so many requests was sampled at that time.</param>
internal readonly record struct RequestSample(long At, long Session, string Address, int Weight)
{
    public OpCode Operation { get; init; }

    public int Bytes { get; init; }

    /// <summary>As the client has sent it; for a multi, the first. Null if there is none.</summary>
    public string? Path { get; init; }
}

/// <summary>
/// Samples of the last seconds' requests, in a table of a fixed size. Each second begins by taking every request, and
/// halves that share after every 32 samples. So a quiet server counts exactly, and a busy one takes few samples.
/// </summary>
internal sealed class RequestSamples
{
    public const int Seconds = 5;

    /// <summary>The end of a path that stands for paths below its beginning.</summary>
    public const string Below = "/*";

    private const int SamplesOfStep = 32;

    /// <summary>Enough for 60 million requests a second.</summary>
    private const int Capacity = 4096;
    private const int MaxPath = 192;
    private const int HeaderLength = 8;
    private const int MultiHeaderLength = 9;

    private readonly Lock _gate = new();
    private readonly (RequestSample Sample, int PathLength)[] _samples = new (RequestSample, int)[Capacity];
    private readonly byte[] _paths = new byte[Capacity * MaxPath];
    private long _secondEnds;
    private int _ofSecond;
    private int _next;

    /// <summary>One in 2^Shift requests is to be added.</summary>
    public int Shift => _ofSecond / SamplesOfStep;

    /// <summary>Needs no lock: each sample has its own weight, so a wrong share does no harm.</summary>
    public void Advance(long now)
    {
        if (now >= _secondEnds)
            (_secondEnds, _ofSecond) = (now + 1000, 0);
    }

    public void Add(RequestSample sample, ReadOnlySpan<byte> frame)
    {
        if (frame.Length < HeaderLength)
            return;
        var operation = sample.Session == 0
            ? OpCode.CreateSession
            : (OpCode)BinaryPrimitives.ReadInt32BigEndian(frame[sizeof(int)..]);
        var path = PathIn(operation, frame[HeaderLength..]);
        lock (_gate)
        {
            _samples[_next] = (sample with { Operation = operation, Bytes = sizeof(int) + frame.Length }, path.Length);
            path[..Math.Min(path.Length, MaxPath)].CopyTo(_paths.AsSpan(_next * MaxPath));
            _next = (_next + 1) % Capacity;
            _ofSecond++;
        }
    }

    /// <summary>Returns the samples of the last <see cref="Seconds"/>.</summary>
    public List<RequestSample> Read(long now)
    {
        var found = new List<RequestSample>();
        for (var place = 0; place < Capacity; place++)
        {
            // The lock is taken for each, so that no request waits for the whole table.
            lock (_gate)
            {
                var (sample, length) = _samples[place];
                if (sample.Weight > 0 && now - sample.At < Seconds * 1000)
                    found.Add(sample with { Path = length == 0 ? null : PathAt(place, length) });
            }
        }

        return found;
    }

    private string PathAt(int place, int length)
    {
        var path = Encoding.UTF8.GetString(_paths, place * MaxPath, Math.Min(length, MaxPath));
        return length > MaxPath ? path[..path.LastIndexOf('/')] + Below : path;
    }

    private static ReadOnlySpan<byte> PathIn(OpCode operation, ReadOnlySpan<byte> body) => operation switch
    {
        OpCode.Multi or OpCode.MultiRead when body.Length > MultiHeaderLength => FirstPath(body[MultiHeaderLength..]),
        OpCode.GetData or OpCode.Exists or OpCode.GetChildren or OpCode.GetChildren2 => FirstPath(body),
        OpCode.GetAcl or OpCode.Sync or OpCode.GetEphemerals or OpCode.GetAllChildrenNumber => FirstPath(body),
        OpCode.AddWatch or OpCode.CheckWatches or OpCode.RemoveWatches => FirstPath(body),
        OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl => FirstPath(body),
        OpCode.Delete or OpCode.SetData or OpCode.SetAcl => FirstPath(body),
        _ when Core.Clients.Operations.IsExtension(operation) => FirstPath(body),
        _ => default,
    };

    private static ReadOnlySpan<byte> FirstPath(ReadOnlySpan<byte> body)
    {
        if (body is not [_, _, _, _, (byte)'/', ..])
            return default;
        var length = BinaryPrimitives.ReadInt32BigEndian(body);
        return (uint)length <= body.Length - sizeof(int) ? body.Slice(sizeof(int), length) : default;
    }
}
