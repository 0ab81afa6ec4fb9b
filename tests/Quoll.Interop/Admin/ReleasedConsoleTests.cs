namespace Quoll.Interop.Admin;

/// <summary>The consoles during a rolling upgrade of an ensemble with mutual TLS.</summary>
[Trait("server", "Quoll")]
[Trait("runs", "nightly")]
public sealed class ReleasedConsoleTests
{
    private static string Released => Environment.GetEnvironmentVariable("QUOLL_RELEASED_PROGRAM")
        ?? throw new InvalidOperationException("QUOLL_RELEASED_PROGRAM must name the program of the last release.");

    [Fact]
    public async Task No_console_calls_a_healthy_server_down()
    {
        await using var site = new TlsSite();
        foreach (var server in site.Servers)
            server.Place = server.Place with { Program = [Released] };
        await site.StartAsync();

        foreach (var server in site.Servers)
        {
            await server.StopAsync();
            server.Place = server.Place with { Program = null };
            server.Begin();
            await site.UntilServingAsync();
            for (var id = 1; id <= site.Servers.Length; id++)
            {
                var overview = await site.UntilAsync("overview", _ => true, at: id);
                Assert.DoesNotContain("down", overview.States(), StringComparison.Ordinal);
            }

            await site.UntilAsync("overview", answer => !answer.States().Contains("in sync", StringComparison.Ordinal));
        }

        await site.UntilAsync("ensemble", answer => answer.List("servers").Count == 3);
    }
}
