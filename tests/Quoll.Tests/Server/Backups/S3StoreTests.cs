using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text;
using Quoll.Server.Backups;

namespace Quoll.Tests.Server.Backups;

public class S3StoreTests
{
    private static readonly S3Credentials Example = new(
        "AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", null, "us-east-1");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    // The examples of Amazon's description of the signature.
    [Theory]
    [InlineData("test.txt", "bytes=0-9", "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41")]
    [InlineData("?max-keys=2&prefix=J", null, "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7")]
    public void Requests_are_signed_as_Amazon_describes_it(string path, string? range, string signature)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"https://examplebucket.s3.amazonaws.com/{path}");
        if (range is not null)
            request.Headers.Add("Range", range);
        S3Signature.Sign(request, S3Signature.Hash([]), Example, new DateTimeOffset(2013, 5, 24, 0, 0, 0, TimeSpan.Zero));
        Assert.EndsWith($"Signature={signature}", request.Headers.GetValues("Authorization").Single(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Files_are_written_listed_read_and_deleted()
    {
        await using var bucket = new Bucket();
        var store = bucket.Open("s3://quoll/zk");
        var names = Enumerable.Range(0, 5).Select(number => $"2026.{number}.gz").ToList();
        foreach (var name in names)
            await store.WriteAsync(name, to => to.WriteAsync(Encoding.UTF8.GetBytes($"content of {name}")).AsTask(), Stop);
        Assert.Equal(names, await store.ListAsync(Stop));
        using var reader = new StreamReader(await store.OpenAsync(names[3], Stop));
        Assert.Equal($"content of {names[3]}", await reader.ReadToEndAsync(Stop));
        await store.DeleteAsync(names[0], Stop);
        Assert.Equal(names[1..], await store.ListAsync(Stop));
        await Assert.ThrowsAsync<FileNotFoundException>(() => store.OpenAsync(names[0], Stop));
    }

    [Fact]
    public async Task A_refusal_is_reported_with_its_reason()
    {
        await using var bucket = new Bucket { Refusal = "Access Denied" };
        var refused = await Assert.ThrowsAsync<IOException>(() => bucket.Open("s3://quoll").ListAsync(Stop));
        Assert.EndsWith("403 Forbidden Access Denied", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Missing_credentials_are_named()
    {
        var missing = Assert.Throws<ArgumentException>(() => new S3Store("s3://quoll", _ => null));
        Assert.Equal("s3://quoll needs credentials: set AWS_ACCESS_KEY_ID in the environment.", missing.Message);
    }

    /// <summary>A store with the requests of S3 that backups use. It lists two files at a time.</summary>
    private sealed class Bucket : IAsyncDisposable
    {
        private readonly HttpListener _listener = new();
        private readonly ConcurrentDictionary<string, byte[]> _files = new();
        private readonly string _address;
        private readonly Task _serving;
        private volatile bool _hasEnded;

        public Bucket()
        {
            using (var free = new System.Net.Sockets.TcpListener(IPAddress.Loopback, 0))
            {
                free.Start();
                _address = $"http://{free.LocalEndpoint}/";
            }

            _listener.Prefixes.Add(_address);
            _listener.Start();
            _serving = ServeAsync();
        }

        public string? Refusal { get; init; }

        public S3Store Open(string target) => new(target, name => name switch
        {
            "AWS_ENDPOINT_URL" => _address,
            "AWS_ACCESS_KEY_ID" => Example.Key,
            "AWS_SECRET_ACCESS_KEY" => Example.Secret,
            _ => null,
        });

        public async ValueTask DisposeAsync()
        {
            _hasEnded = true;
            _listener.Close();
            await _serving;
        }

        private async Task ServeAsync()
        {
            try
            {
                while (true)
                {
                    var context = await _listener.GetContextAsync();
                    var (status, answer) = await AnswerAsync(context.Request);
                    context.Response.StatusCode = status;

                    // Without a length, HttpListener ends an empty answer twice, which breaks the next request on the connection.
                    context.Response.ContentLength64 = answer.Length;
                    if (answer.Length > 0)
                        await context.Response.OutputStream.WriteAsync(answer);
                    context.Response.Close();
                }
            }
            catch (Exception e) when (_hasEnded && e is HttpListenerException or ObjectDisposedException or InvalidOperationException)
            {
                // The test has ended.
            }
            finally
            {
                // After a failure, the store would wait half an hour for an answer.
                _listener.Abort();
            }
        }

        private async Task<(int Status, byte[] Answer)> AnswerAsync(HttpListenerRequest request)
        {
            if (Refusal is not null)
                return (403, Encoding.UTF8.GetBytes($"<Error><Message>{Refusal}</Message></Error>"));
            var path = request.Url!.AbsolutePath;
            switch (request.HttpMethod)
            {
                case "PUT":
                    using (var content = new MemoryStream())
                    {
                        await request.InputStream.CopyToAsync(content);
                        _files[path] = content.ToArray();
                        var isWhole = request.Headers["x-amz-content-sha256"] == S3Signature.Hash(_files[path]);
                        return (isWhole ? 200 : 400, []);
                    }

                case "DELETE":
                    return (_files.TryRemove(path, out _) ? 204 : 404, []);
                case "GET" when request.QueryString["list-type"] == "2":
                    return (200, Encoding.UTF8.GetBytes(List(path, request.QueryString)));
                default:
                    return _files.TryGetValue(path, out var found) ? (200, found) : (404, []);
            }
        }

        private string List(string path, System.Collections.Specialized.NameValueCollection query)
        {
            var from = int.Parse(query["continuation-token"] ?? "0", CultureInfo.InvariantCulture);
            var keys = _files.Keys.Where(key => key.StartsWith(path + query["prefix"], StringComparison.Ordinal)).Order().ToList();
            var listed = string.Concat(keys.Skip(from).Take(2).Select(key => $"<Key>{key[path.Length..]}</Key>"));
            return keys.Count > from + 2 ? $"{listed}<NextContinuationToken>{from + 2}</NextContinuationToken>" : listed;
        }
    }
}
