using Quoll.Interop.Shell;

namespace Quoll.Interop.Servers;

/// <summary>A server, and its line in an ensemble configuration.</summary>
internal sealed record Machine(ServerProcess Server, ServerLine Entry)
{
    public string Line => Entry.ToString();

    public QuollShell Shell => new(Server.Address);

    /// <summary>Checks that this server's list has exactly these servers, without groups and weights.</summary>
    public async Task AssertListAsync(params Machine[] list)
    {
        await Server.UntilAnswersAsync();
        var printed = await Shell.ScriptAsync("sync /", "config");
        Assert.Equal(list.Select(each => each.Line), printed.Where(line => line.Split('=')[0].Contains('.')));
    }
}
