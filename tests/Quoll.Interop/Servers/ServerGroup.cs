namespace Quoll.Interop.Servers;

/// <summary>Owns the server processes of an ensemble. Derived classes decide how they are configured.</summary>
internal abstract class ServerGroup : IAsyncDisposable
{
    private readonly List<(int Number, ServerProcess Server)> _owned = [];

    public string Output => string.Join('\n', _owned.Select(each => $"== server {each.Number}\n{each.Server.Output}"));

    /// <summary>Adds the output of the servers to the message of a failure.</summary>
    public async Task ExplainAsync(Func<Task> test)
    {
        try
        {
            await test();
        }
        catch (Exception e) when (e is not Xunit.Sdk.SkipException)
        {
            throw new InvalidOperationException($"{e.Message}\n{Output}", e);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (_, server) in _owned)
            await server.DisposeAsync();
    }

    /// <summary>Writes the server's <c>myid</c>, and takes ownership of the server.</summary>
    protected ServerProcess Own(int number, ServerProcess server)
    {
        _owned.Add((number, server));
        File.WriteAllText(Path.Combine(server.DataDirectory, "myid"), $"{number}");
        return server;
    }
}
