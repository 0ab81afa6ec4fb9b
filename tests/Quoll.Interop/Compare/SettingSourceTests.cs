using System.Security.Cryptography;
using Quoll.Interop.Config;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Compare;

/// <summary>Lines and Java flags that installations of Apache's server have.</summary>
public sealed class SettingSourceTests
{
    [Theory, EachServer]
    public async Task Only_Quoll_applies_a_misplaced_flag_and_both_prefer_the_flag_for_the_buffer(ServerKind kind)
    {
        await using var server = ServerProcess.Create(kind, environment: new Dictionary<string, string>
        {
            ["JDK_JAVA_OPTIONS"] = "-Djute.maxbuffer=100000 -Dzookeeper.maxSessionTimeout=77777",
            ["OWN_OPTS"] = "-Dzookeeper.sessionRequireClientSASLAuth=true",
        });
        server.Configure(["jute.maxbuffer=4096", "preAllocSize=64M", "ssl.client.enable=true", "logLevel=INFO"]);
        await server.StartAsync();
        using var client = await RawClient.OpenAsync(server.Port);

        Assert.Equal(ErrorCode.NoNode, (await client.GetAsync("/" + new string('a', 50_000))).Error);
        var settings = (await server.AskAsync("conf")).Split('\n');
        Assert.Equal(kind == ServerKind.Quoll, settings.Contains("maxSessionTimeout=77777"));
        if (kind == ServerKind.Quoll)
            await server.UntilSaidAsync("OWN_OPTS does not reach the server");
    }

    [Theory, EachServer]
    public async Task Digest_ACLs_can_use_SHA3(ServerKind kind)
    {
        foreach (var name in (string[])["SHA3-256", "SHA3-384", "SHA3-512"])
        {
            var hash = Convert.ToBase64String(CryptographicOperations.HashData(new HashAlgorithmName(name), "a:b"u8));
            var setting = $"DigestAuthenticationProvider.digestAlg={name}";
            await using var server = await ServerProcess.StartAsync(kind, setting);
            using var client = await RawClient.OpenAsync(server.Port);
            await client.CallAsync(Ask.Create("/own", acl: new AclLine(31, "digest", $"a:{hash}")));

            Assert.Equal(ErrorCode.NoAuth, (await client.GetAsync("/own")).Error);
            await Observations.LogInAsync(client, "a:b");
            Assert.Equal(ErrorCode.Ok, (await client.GetAsync("/own")).Error);
        }
    }
}
