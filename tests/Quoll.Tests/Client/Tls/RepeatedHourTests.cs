using System.Buffers.Binary;
using Quoll.Client;
using Quoll.Tests.Server.Tls;
using static Quoll.TestKit.CertificateMaker;

namespace Quoll.Tests.Client.Tls;

/// <summary>Runs alone, because it changes the time zone of the process.</summary>
[CollectionDefinition(nameof(RepeatedHourTests), DisableParallelization = true)]
[Collection(nameof(RepeatedHourTests))]
public sealed class RepeatedHourTests : StoreScratch
{
    private readonly string? _zone = Environment.GetEnvironmentVariable("TZ");

    public override void Dispose()
    {
        SetZone(_zone);
        base.Dispose();
    }

    [Fact]
    public async Task An_anchor_from_just_before_the_end_of_summer_time_is_valid_after_it()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The test sets the time zone by a file");
        var (company, now) = (new CompanyCertificates(), DateTimeOffset.UtcNow);
        var anchor = new CertificateMaker(now.AddMinutes(-20))
            .Issue(company.Root, "CN=new", [], from: 0, to: 10, CompanyCertificates.Rights(isAuthority: true));
        using var port = new TlsPort([company.NewServer(anchor)], company.Root);
        SetZone(Write("zone", ZoneWhoseSummerEndsAt(now.AddMinutes(-10))));
        Assert.True(CompanyCertificates.WithoutKey(anchor).NotBefore > DateTime.Now);

        Assert.Null(await port.RefusalAsync(ZooKeeperClientOptions.TlsFromPemFiles(
            Write("ca.pem", Pem(anchor)), Write("own.pem", company.Key + company.Chain))));
    }

    private static void SetZone(string? zone)
    {
        Environment.SetEnvironmentVariable("TZ", zone);
        TimeZoneInfo.ClearCachedData();
    }

    /// <summary>Returns a file in the format of RFC 8536, with three changes between UTC and one hour later.</summary>
    private static byte[] ZoneWhoseSummerEndsAt(DateTimeOffset end)
    {
        var last = (int)end.ToUnixTimeSeconds();
        return
        [
            .. "TZif"u8, .. new byte[16], .. Numbers(0, 0, 0, 3, 2, 8),
            .. Numbers(last - 7_200_000, last - 72_000, last), 0, 1, 0,
            .. Numbers(0), 0, 0, .. Numbers(3600), 1, 4, .. "GMT\0BST\0"u8,
        ];

        static IEnumerable<byte> Numbers(params int[] numbers) =>
            numbers.SelectMany(number => BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(number)));
    }
}
