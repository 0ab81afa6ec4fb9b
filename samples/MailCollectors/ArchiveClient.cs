using System.Net;
using System.Net.Sockets;
using System.Text;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Samples.MailCollectors;

/// <summary>A worker's connection to the archive. It sends deliveries without waiting for the replies to earlier ones.</summary>
internal sealed class ArchiveClient : IDisposable
{
    private readonly TcpClient _connection;
    private readonly StreamWriter _deliveries;
    private readonly Lock _gate = new();

    // Bounded: each partition has at most one delivery without a reply.
    private readonly Queue<TaskCompletionSource<bool>> _awaited = [];
    private readonly CancellationTokenSource _closed = new();

    private ArchiveClient(TcpClient connection)
    {
        _connection = connection;
        _deliveries = new StreamWriter(connection.GetStream()) { AutoFlush = true };
        _ = ReadAsync();
    }

    /// <summary>Fires when the connection has ended. Deliveries are then cancelled.</summary>
    public CancellationToken Closed => _closed.Token;

    /// <summary>Connects to the archive, and waits until there is one.</summary>
    public static async Task<ArchiveClient> ConnectAsync(ZooKeeperClient client, string worker, CancellationToken stop)
    {
        await using var address = new ZnodeCache(client, Archive.AddressPath);
        await foreach (var znode in address.ObserveAsync(stop))
        {
            if (znode is not { } found)
                continue;
            var connection = new TcpClient { NoDelay = true };
            await connection.ConnectAsync(IPEndPoint.Parse(Encoding.UTF8.GetString(found.Data)), stop);
            var archive = new ArchiveClient(connection);
            await archive._deliveries.WriteLineAsync(worker);
            return archive;
        }

        throw new OperationCanceledException(stop);
    }

    /// <summary>Sends a delivery to the archive.</summary>
    /// <returns>False if the archive refused it, because it has seen a larger token.</returns>
    public Task<bool> PutAsync(Delivery delivery)
    {
        var answer = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            Closed.ThrowIfCancellationRequested();
            _awaited.Enqueue(answer);
            _deliveries.WriteLine(delivery.Write());
        }

        return answer.Task.WaitAsync(Closed);
    }

    public void Dispose() => _connection.Dispose();

    // The archive replies in the order of the deliveries.
    private async Task ReadAsync()
    {
        var answers = new StreamReader(_connection.GetStream());
        try
        {
            while (await answers.ReadLineAsync() is { } line)
            {
                lock (_gate)
                    _awaited.Dequeue().SetResult(line == Archive.Accepted);
            }
        }
        catch (IOException)
        {
            // A broken connection ends like a closed one.
        }

        await _closed.CancelAsync();
    }
}
