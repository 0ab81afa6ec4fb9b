using Quoll.Interop.Servers;

namespace Quoll.Interop.Search;

/// <summary>Asks a server for its largest admin answers, all at once.</summary>
internal static class AdminLoad
{
    private static readonly string[] Words = ["dump", "wchc", "wchp", "cons"];
    private static readonly string[] Commands = ["dump", "watches", "watches_by_path", "connections"];

    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>Polls every two seconds until it is stopped, and returns the number of answers.</summary>
    public static async Task<int> RunAsync(ServerProcess server, int adminPort, CancellationToken stop)
    {
        var answers = 0;
        while (!stop.IsCancellationRequested)
        {
            var results = await Task.WhenAll(
                Words.Select(word => TryAsync(AskAsync(server, word)))
                    .Concat(Commands.Select(command => TryAsync(GetAsync(adminPort, command, stop)))));
            answers += results.Count(isAnswered => isAnswered);
            await Task.Delay(2_000, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return answers;
    }

    /// <summary>True if the server answers each of the commands.</summary>
    public static Task<bool> IsServedAsync(int adminPort, CancellationToken stop)
    {
        return TryAsync(GetEachAsync());

        async Task GetEachAsync()
        {
            foreach (var command in Commands)
                await GetAsync(adminPort, command, stop);
        }
    }

    private static async Task AskAsync(ServerProcess server, string word)
    {
        using var client = await RawClient.DialAsync(server.EndPoint, wait: TimeSpan.FromSeconds(5));
        await client.SendAsync(System.Text.Encoding.ASCII.GetBytes(word));
        if (await client.ReadToEndAsync() == 0)
            throw new EndOfStreamException($"{word} has no answer");
    }

    private static async Task GetAsync(int adminPort, string command, CancellationToken stop)
    {
        await using var answer = await Http.GetStreamAsync($"http://127.0.0.1:{adminPort}/commands/{command}", stop);
        await answer.CopyToAsync(Stream.Null, stop);
    }

    private static async Task<bool> TryAsync(Task question)
    {
        try
        {
            await question;
            return true;
        }
        catch (Exception e) when (e is HttpRequestException || LoadClient.IsDisconnection(e))
        {
            return false;
        }
    }
}
