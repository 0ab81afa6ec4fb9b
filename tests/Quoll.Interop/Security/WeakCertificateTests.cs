using Quoll.Interop.Servers;

namespace Quoll.Interop.Security;

/// <summary>Certificates of a trusted CA that Java refuses. Only OpenSSL's own client can show them all.</summary>
public sealed class WeakCertificateTests
{
    [Theory, EachServer]
    public async Task Weak_keys_signatures_and_usages_are_refused(ServerKind kind)
    {
        using var authority = await OpenSslAuthority.StartAsync("rsa:2048");
        var port = LoopbackPorts.Free();
        await using var server = await ServerProcess.StartAsync(
            kind, "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
            $"secureClientPort={port}", "ssl.trustStore.type=PEM",
            $"ssl.keyStore.location={await authority.IssueAsync("server")}", $"ssl.trustStore.location={authority.Trust}");
        await server.UntilPortsAreOpenAsync(port);
        await authority.IssueAsync("good", "keyUsage=digitalSignature\nnsCertType=client");
        await authority.IssueAsync("old", key: "rsa:1024", options: "-md sha1");
        await authority.IssueAsync("short", key: "rsa:768");
        await authority.IssueAsync("md5", options: "-md md5");
        await authority.IssueAsync("usage", "keyUsage=keyAgreement");
        await authority.IssueAsync("netscape", "nsCertType=server");
        await IssueBelowAsync("below-good", "rsa:1024", "");
        await IssueBelowAsync("below-short", "rsa:768", "");
        await IssueBelowAsync("below-md5", OpenSslAuthority.EcKey, "-md md5");

        await authority.RunAsync($"""
            for name in good old short md5 usage netscape below-good below-short below-md5; do
              printf ruok | openssl s_client -connect 127.0.0.1:{port} -quiet -tls1_2 -cipher ALL:@SECLEVEL=0 -cert $name.pem \
                $(ls $name-ca.crt 2> /dev/null | sed 's/^/-cert_chain /') 2> /dev/null | sed "s/imok/$name /" >> accepted
              echo $name
            done
            """);

        Assert.Equal("good old below-good ", await File.ReadAllTextAsync(authority.File("accepted")));

        async Task IssueBelowAsync(string name, string key, string options)
        {
            await authority.IssueAsync($"{name}-ca", "basicConstraints=critical,CA:TRUE", key, options);
            await authority.IssueAsync(name, options: $"-cert {name}-ca.crt -keyfile {name}-ca.key");
        }
    }
}
