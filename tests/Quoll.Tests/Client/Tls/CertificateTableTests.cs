using System.Net.Security;
using Quoll.Cli;
using Quoll.Client;
using Quoll.Tests.Server.Tls;
using static Quoll.TestKit.CertificateMaker;
using static Quoll.Tests.Client.Tls.CertificateTable;

namespace Quoll.Tests.Client.Tls;

/// <summary>
/// Gives each row of <see cref="CertificateTable"/> to the .NET client and to the shell. Windows and macOS build chains
/// with their own libraries, so the client's part must also run there.
/// </summary>
[Trait(Tier.Trait, Tier.Features)]
public sealed class CertificateTableTests : StoreScratch
{
    private readonly CompanyCertificates _company = new();

    public static TheoryData<string> Names => [.. Rows.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task The_client_has_the_result_of_the_table(string name)
    {
        var row = Rows[name];
        Assert.SkipWhen(row.NeedsOpenSsl && !OperatingSystem.IsLinux(), "The result is that of OpenSSL");
        var setup = WriteFiles(row);

        var result = await ResultAsync<ArgumentException>(setup, () => ZooKeeperClientOptions.TlsFromPemFiles(
            PathOf("ca.pem"), PathOf("client.crt"), setup.Key is null ? null : PathOf("client.key"), setup.Password));

        var expected = row.Client.Split(": ");
        Assert.StartsWith(expected[0], result, StringComparison.Ordinal);
        if (expected is [_, var reason] && OperatingSystem.IsLinux())
            Assert.Matches(reason, result);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public async Task The_shell_has_the_same_result_unless_the_table_names_a_difference(string name)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The differences are those with OpenSSL");
        var row = Rows[name];
        var setup = WriteFiles(row);
        var configuration = WriteConfig($"""
            client.secure=true
            ssl.trustStore.location={PathOf("ca.pem")}
            ssl.keyStore.location={PathOf("client.crt")}
            ssl.keyStore.password={setup.Password}
            """);

        var result = await ResultAsync<UsageException>(setup, () => ClientConfiguration.Read(configuration).Tls!);

        Assert.StartsWith(row.Shell?.Result ?? row.Client.Split(": ")[0], result, StringComparison.Ordinal);
    }

    private CertificateSetup WriteFiles(CertificateRow row)
    {
        var setup = row.Make(_company);
        Write("ca.pem", setup.Trusted ?? Pem(_company.Root));
        if (setup.OwnBytes is { } bytes)
            Write("client.crt", bytes);
        else
            Write("client.crt", setup.Own ?? _company.Key + _company.Chain);
        if (setup.Key is { } key)
            Write("client.key", key);
        return setup;
    }

    private async Task<string> ResultAsync<TUnusable>(
        CertificateSetup setup, Func<Func<SslClientAuthenticationOptions>> open)
        where TUnusable : Exception
    {
        Func<SslClientAuthenticationOptions> tls;
        try
        {
            tls = open();
        }
        catch (TUnusable e)
        {
            return $"{Unusable}: {e.Message}";
        }

        using var port = new TlsPort(setup.Shown ?? [_company.Server, _company.Issuer], _company.Root);
        try
        {
            return await port.RefusalAsync(tls) is { } why ? $"{Refused}: {why}" : await port.Subject ?? Rejected;
        }
        catch (IOException e)
        {
            // With TLS 1.2, the port rejects a client within the handshake.
            return $"{Rejected}: {e.Message}";
        }
    }
}
