using Quoll.Testing;

namespace Quoll.Tests.Testing;

/// <summary>Connects the raw client to the servers of a test ensemble.</summary>
internal static class RawClients
{
    extension(RawClient client)
    {
        public static async Task<RawClient> ConnectAsync(TestServer to, int timeout = 10_000, RawClient? resumes = null)
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
            return await RawClient.OpenAsync(await to.ConnectAsync(limit.Token), timeout, resumes);
        }

        /// <summary>Resumes the session on another connection.</summary>
        public Task<RawClient> ComeBackAsync(TestServer server) => ConnectAsync(server, client.Timeout, client);
    }
}
