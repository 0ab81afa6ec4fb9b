using System.Text;
using Quoll.Server.Tls;

namespace Quoll.Tests.Server.Tls;

/// <summary>An operator with a CA of their own writes the list by hand.</summary>
public sealed class RevokedListTests : IDisposable
{
    private const string Subject = @"CN=app,O=Shop\, Inc.";
    private static readonly DateTimeOffset Noon = new(2030, 1, 31, 12, 0, 0, TimeSpan.Zero);
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData($"2030-01-31T12:00:00Z {Subject}")]
    [InlineData($"\uFEFF# stolen\r\n\r\n  2030-01-31T13:00:00+01:00\t{Subject} \r\n")]
    [InlineData(@"2030-01-31T12:00:00Z O = Shop\, Inc., cn = app")]
    [InlineData($"2030-01-31T12:00:00Z {Subject}\n2029-01-01T00:00:00Z {Subject}")]
    public void Usual_spellings_mean_the_same(string text)
    {
        var list = Read(Encoding.UTF8.GetBytes(text));

        Assert.Equal(Noon, list.CutoffOf(Subject));
        Assert.Equal(new RevokedList([new(Noon, Subject)]).Fingerprint, list.Fingerprint);
        Assert.Null(list.CutoffOf("CN=app"));
    }

    [Fact]
    public void A_file_in_UTF16_is_read() => Assert.Equal(
        Noon, Read(Encoding.Unicode.GetBytes("\uFEFF2030-01-31T12:00:00Z CN=grüße")).CutoffOf("CN=grüße"));

    // Each of these would match no certificate, or the wrong ones.
    [Theory]
    [InlineData("CN=app")]
    [InlineData("CN=app 2030-01-31T12:00:00Z")]
    [InlineData("2030-01-31T12:00:00Z app")]
    [InlineData("2030-01-31T12:00:00 CN=app")]
    [InlineData("2030-01-31 CN=app")]
    [InlineData("2030-01-31T12:00:00Z CN=app # stolen")]
    [InlineData("2030-01-31T12:00:00Z x509:CN=app")]
    [InlineData("2030-01-31T12:00:00Z /O=Shop/CN=app")]
    [InlineData("2030-01-31T12:00:00Z emailAddress=app@example.org,CN=app")]
    [InlineData("2030-01-31T12:00:00Z CN=app,O=Shop, Inc.")]
    [InlineData("2030-01-31T12:00:00Z subject=CN = app")]
    [InlineData("2030-01-31T12:00:00Z CN=app,O=\"Shop, Inc.\"")]
    public void A_malformed_line_is_named(string line) => Assert.Contains(
        $"{_file}:2: expected",
        Assert.Throws<KeyStoreException>(() => Read(Encoding.UTF8.GetBytes($"# list\n{line}"))).Message);

    [Fact]
    public void A_missing_file_or_another_encoding_is_an_error()
    {
        Assert.Throws<KeyStoreException>(() => RevokedList.Read($"{_file}.missing"));
        Assert.Throws<KeyStoreException>(() => Read(Encoding.Latin1.GetBytes("2030-01-31T12:00:00Z CN=grüße")));
    }

    private RevokedList Read(byte[] bytes)
    {
        File.WriteAllBytes(_file, bytes);
        return RevokedList.Read(_file);
    }
}
