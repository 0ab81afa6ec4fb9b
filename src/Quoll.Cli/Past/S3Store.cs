using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Security.Cryptography;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Amazon.SecurityToken;
using Quoll.Protocol.Platform;
using Quoll.Tools.Backups;

namespace Quoll.Cli;

/// <summary>Backups in an S3 bucket, or one of a compatible store. Amazon's SDK finds credentials, region and endpoint.</summary>
internal sealed class S3Store : IBackupStore
{
    public const string Scheme = "s3://";
    private const int Attempts = 3;
    private const int MaxSingleUpload = 64 << 20;
    private const int PartSize = 16 << 20;
    private readonly string _target;
    private readonly string _bucket;
    private readonly string _prefix;
    private readonly TimeSpan _timeout;
    private readonly Lazy<AmazonS3Client> _client;

    /// <param name="target">The bucket, as <c>s3://bucket/prefix</c>.</param>
    /// <param name="timeout">The longest time for which the store may be silent.</param>
    /// <exception cref="ArgumentException">The target or the endpoint is invalid.</exception>
    public S3Store(string target, TimeSpan timeout)
    {
        var parts = target[Scheme.Length..].TrimEnd('/').Split('/');
        if (parts.Any(part => part is "" or "." or ".."))
            throw new ArgumentException($"{target}: expected s3://bucket/prefix. "
                + "The path must not contain '//', '/./' or '/../'.");
        (_target, _bucket, _prefix, _timeout) = (target, parts[0], string.Concat(parts.Skip(1).Select(part => part + "/")), timeout);
        var endpoint = Variable("AWS_ENDPOINT_URL_S3") ?? Variable("AWS_ENDPOINT_URL");
        if (endpoint is not null && !(Uri.TryCreate(endpoint, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"))
            throw new ArgumentException($"The endpoint {endpoint} (AWS_ENDPOINT_URL) must begin with https:// or http://.");

        // Other programs read this variable, too, and take such values as 1 and yes.
        var forcesPath = Variable("AWS_S3_FORCE_PATH_STYLE")?.Trim().ToUpperInvariant() is not ("FALSE" or "0");
        _client = new(() => Connect(endpoint, forcesPath));
    }

    public Task<IReadOnlyList<StoredFile>> ListAsync(CancellationToken stop) =>
        AskAsync<IReadOnlyList<StoredFile>>("list objects", async client =>
        {
            var request = new ListObjectsV2Request { BucketName = _bucket, Prefix = _prefix, Delimiter = "/" };
            var files = new List<StoredFile>();
            for (var isPartial = true; isPartial;)
            {
                var page = await WithinAsync(limit => client.ListObjectsV2Async(request, limit), stop);
                files.AddRange((page.S3Objects ?? []).Select(FileOf));
                isPartial = page.IsTruncated ?? throw new IOException(
                    $"{_target}: the response is not an S3 object listing. Check the endpoint.");
                request.ContinuationToken = page.NextContinuationToken;
                if (isPartial && request.ContinuationToken is null)
                    throw new IOException($"{_target}: the object listing is truncated and has no continuation token.");
            }

            return files;
        });

    // The SDK repeats a request until its answer begins. A download that breaks later continues where it was.
    public Task ReadAsync(string name, Stream to, CancellationToken stop) => AskAsync($"read {name}", async client =>
    {
        var (buffer, done) = (new byte[1 << 16], 0L);
        for (var attempt = 1; ; attempt++)
        {
            var request = new GetObjectRequest { BucketName = _bucket, Key = _prefix + name };
            if (done > 0)
                request.ByteRange = new ByteRange($"bytes={done}-");
            using var answer = await WithinAsync(limit => client.GetObjectAsync(request, limit), stop);
            int? count;
            while ((count = await TryReadAsync(answer.ResponseStream, buffer, mayFail: attempt < Attempts, stop)) > 0)
            {
                await to.WriteAsync(buffer.AsMemory(0, count.Value), stop);
                done += count.Value;
            }

            if (count == 0)
                return done;
        }
    });

    // A request begins with its length and its checksum, so the content goes to a file first.
    public async Task WriteAsync(string name, Func<Stream, Task> write, CancellationToken stop)
    {
        var path = Path.Combine(Path.GetTempPath(), $"quoll-backup-{Guid.NewGuid():N}");
        await using var file = TemporarySpace.Create(() => PrivateFiles.Create(path, FileOptions.DeleteOnClose));
        await write(file);
        file.Position = 0;
        await AskAsync($"write {name}", async client =>
        {
            var isLarge = file.Length > MaxSingleUpload;
            await (isLarge ? UploadPartsAsync(client, name, file, stop) : UploadAsync(client, name, file, stop));
            return true;
        });
    }

    public Task DeleteAsync(string name, CancellationToken stop) => AskAsync(
        $"delete {name}", client => WithinAsync(limit => client.DeleteObjectAsync(_bucket, _prefix + name, limit), stop));

    public void Dispose()
    {
        if (_client.IsValueCreated)
            _client.Value.Dispose();
    }

    private StoredFile FileOf(S3Object file) => new(file.Key[_prefix.Length..], $"{file.Size} {file.ETag}")
    {
        IsArchived = file.StorageClass?.Value is "GLACIER" or "DEEP_ARCHIVE",
    };

    // The SDK takes an empty variable for a value.
    private static string? Variable(string name)
    {
        if (Environment.GetEnvironmentVariable(name) is { Length: > 0 } value)
            return value;
        Environment.SetEnvironmentVariable(name, null);
        return null;
    }

    // The SDK finds the client for roles by its name, so a native program must keep it.
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceClient))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceConfig))]
    private static AmazonS3Client Connect(string? endpoint, bool forcesPath)
    {
        var region = Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION");
        var config = new AmazonS3Config { RetryMode = RequestRetryMode.Standard, MaxErrorRetry = Attempts };
        if (region is not null)
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        if (endpoint is not null)
            (config.ServiceURL, config.AuthenticationRegion) = (endpoint, region ?? RegionOfProfile());
        if (config.ServiceURL is null)
            config.RegionEndpoint ??= RegionEndpoint.USEast1;
        config.ForcePathStyle = forcesPath && config.ServiceURL is not null;
        return new AmazonS3Client(config);
    }

    // The region of an EC2 instance says nothing about another store, and asking for it takes seconds elsewhere.
    private static string RegionOfProfile() =>
        (FallbackRegionFactory.GetRegionEndpoint(includeInstanceMetadata: false) ?? RegionEndpoint.USEast1).SystemName;

    private async Task UploadAsync(AmazonS3Client client, string name, Stream file, CancellationToken stop)
    {
        // Object Lock demands some checksum. Amazon's directory buckets refuse MD5, and some other stores all others.
        var usesMd5 = client.Config.ServiceURL is not null
            && client.Config.RequestChecksumCalculation == RequestChecksumCalculation.WHEN_REQUIRED;
        var sum = Convert.ToBase64String(await CryptographicOperations.HashDataAsync(
            usesMd5 ? HashAlgorithmName.MD5 : HashAlgorithmName.SHA256, file, stop));
        file.Position = 0;
        using var limit = Limit(stop);
        var request = new PutObjectRequest
        {
            BucketName = _bucket,
            Key = _prefix + name,
            InputStream = file,
            AutoCloseStream = false,
            ChecksumSHA256 = usesMd5 ? null : sum,
            MD5Digest = usesMd5 ? sum : null,

            // Not all stores read a checksum that follows the content.
            UseChunkEncoding = false,
        };
        request.StreamTransferProgress += (_, _) => limit.CancelAfter(_timeout);
        await WatchAsync(client.PutObjectAsync(request, limit.Token), stop);
    }

    // The SDK's TransferUtility sends signed chunks, which stores such as Cloudflare R2 refuse.
    private async Task UploadPartsAsync(AmazonS3Client client, string name, Stream file, CancellationToken stop)
    {
        var key = _prefix + name;
        var id = (await WithinAsync(limit => client.InitiateMultipartUploadAsync(_bucket, key, limit), stop)).UploadId;
        var upload = new CompleteMultipartUploadRequest { BucketName = _bucket, Key = key, UploadId = id };
        upload.PartETags ??= [];
        try
        {
            var buffer = new byte[PartSize];
            while (await file.ReadAtLeastAsync(buffer, PartSize, throwOnEndOfStream: false, stop) is > 0 and var count)
            {
                using var part = new MemoryStream(buffer, 0, count);
                upload.PartETags.Add(await UploadPartAsync(client, upload, part, stop));
            }

            await WithinAsync(limit => client.CompleteMultipartUploadAsync(upload, limit), stop);
        }
        catch
        {
            // Stores charge for abandoned parts. If this fails as well, the first error is the one to report.
            Task abort = WithinAsync(
                limit => client.AbortMultipartUploadAsync(_bucket, key, id, limit), CancellationToken.None);
            await abort.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private async Task<PartETag> UploadPartAsync(
        AmazonS3Client client, CompleteMultipartUploadRequest upload, MemoryStream part, CancellationToken stop)
    {
#pragma warning disable CA5351 // Object Lock demands a checksum for each part, and some stores accept only this one.
        var sum = Convert.ToBase64String(await MD5.HashDataAsync(part, stop));
#pragma warning restore CA5351
        part.Position = 0;
        var number = upload.PartETags.Count + 1;
        using var limit = Limit(stop);
        var request = new UploadPartRequest
        {
            BucketName = _bucket,
            Key = upload.Key,
            UploadId = upload.UploadId,
            PartNumber = number,
            PartSize = part.Length,
            InputStream = part,
            MD5Digest = sum,
            DisableDefaultChecksumValidation = true,
            UseChunkEncoding = false,
        };
        request.StreamTransferProgress += (_, _) => limit.CancelAfter(_timeout);
        var sent = client.UploadPartAsync(request, limit.Token);
        await WatchAsync(sent, stop);
        return new PartETag(number, (await sent).ETag);
    }

    // Null if the connection has broken or stalled.
    private async Task<int?> TryReadAsync(Stream from, byte[] buffer, bool mayFail, CancellationToken stop)
    {
        try
        {
            return await WithinAsync(limit => from.ReadAsync(buffer, limit).AsTask(), stop);
        }
        catch (IOException) when (mayFail)
        {
            return null;
        }
    }

    private CancellationTokenSource Limit(CancellationToken stop)
    {
        var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(_timeout);
        return limit;
    }

    private async Task<T> WithinAsync<T>(Func<CancellationToken, Task<T>> ask, CancellationToken stop)
    {
        using var limit = Limit(stop);
        var asked = ask(limit.Token);
        await WatchAsync(asked, stop);
        return await asked;
    }

    private async Task WatchAsync(Task asked, CancellationToken stop)
    {
        try
        {
            await asked;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new IOException($"{_target} did not respond for {_timeout.TotalSeconds} s (--timeout).");
        }
    }

    private async Task<T> AskAsync<T>(string what, Func<AmazonS3Client, Task<T>> ask)
    {
        try
        {
            return await ask(_client.Value);
        }
        catch (AmazonS3Exception e) when (e is { StatusCode: HttpStatusCode.NotFound, ErrorCode: not "NoSuchBucket" })
        {
            throw new FileNotFoundException($"{_target}: can't {what}: {e.Message}");
        }
        catch (AmazonS3Exception e) when (e.ErrorCode == "InvalidObjectState")
        {
            throw new InvalidDataException(
                $"{_target}: can't {what}: it is archived. Restore the object from its S3 archive storage class first.",
                e);
        }
        catch (Exception e) when (e is AmazonClientException or AmazonServiceException or HttpRequestException or System.Xml.XmlException)
        {
            throw new IOException($"{_target}: can't {what}: {e.Message}", e);
        }
    }
}
