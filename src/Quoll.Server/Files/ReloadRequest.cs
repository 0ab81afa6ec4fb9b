using Quoll.Protocol.Platform;
using Quoll.Storage;

namespace Quoll.Server.Files;

/// <summary>A server's answer to a reload.</summary>
/// <param name="IsApplied">False if the server has changed nothing, because of an error.</param>
/// <param name="Lines">The text for the operator.</param>
internal sealed record ReloadResult(bool IsApplied, IReadOnlyList<string> Lines);

/// <summary>
/// A request of <c>quoll reload</c>: an empty file beside the snapshots, where only a user who may change the server's
/// data can create it. The server deletes the file, and answers by another of the same name.
/// </summary>
internal sealed class ReloadRequest
{
    private const string Prefix = "quoll.reload-";
    private const string Asked = ".request";
    private const string Answered = ".result";
    private const string Applied = "applied";
    private static readonly TimeSpan KeepsResults = TimeSpan.FromMinutes(10);

    private readonly string _path;

    private ReloadRequest(string path) => _path = path;

    private string ResultPath => Path.ChangeExtension(_path, Answered);

    public static ReloadRequest Send(string dataDir)
    {
        var path = Path.Combine(dataDir, DataFiles.Version, $"{Prefix}{Guid.NewGuid():N}{Asked}");
        PrivateFiles.CreateForAll(path).Dispose();
        return new ReloadRequest(path);
    }

    /// <summary>Removes the waiting requests, and returns them. Deletes old results that no command has read.</summary>
    public static List<ReloadRequest> TakeAll(string dataDir)
    {
        var taken = new List<ReloadRequest>();
        foreach (var path in Directory.GetFiles(Path.Combine(dataDir, DataFiles.Version), Prefix + "*"))
        {
            var isRequest = Path.GetExtension(path) == Asked;
            if (isRequest || DateTime.UtcNow - File.GetLastWriteTimeUtc(path) > KeepsResults)
                File.Delete(path);
            if (isRequest)
                taken.Add(new ReloadRequest(path));
        }

        return taken;
    }

    public void Answer(ReloadResult result)
    {
        var draft = Path.ChangeExtension(_path, ".draft");
        using (var writer = new StreamWriter(PrivateFiles.Create(draft)))
            writer.Write(string.Join('\n', result.Lines.Prepend(result.IsApplied ? Applied : "refused")));
        SharedFiles.Replace(draft, ResultPath);
    }

    /// <summary>Null until the server has answered.</summary>
    public ReloadResult? ReadResult()
    {
        if (!File.Exists(ResultPath))
            return null;
        using var text = new StreamReader(SharedFiles.OpenRead(ResultPath));
        var lines = text.ReadToEnd().Split('\n');
        return new ReloadResult(lines[0] == Applied, lines[1..]);
    }

    /// <summary>Removes the request and its result.</summary>
    public void Delete()
    {
        File.Delete(_path);
        File.Delete(ResultPath);
    }
}
