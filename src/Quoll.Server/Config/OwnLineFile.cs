using Quoll.Core.Quorum;
using Quoll.Protocol.Platform;

namespace Quoll.Server.Config;

/// <summary>
/// The file <c>quoll.self</c> beside <c>myid</c>: this server's own line. A server that is to join, or was removed, is not in the list of
/// servers, which would otherwise say where it listens.
/// </summary>
internal static class OwnLineFile
{
    public const string Name = "quoll.self";

    /// <summary>The line of a server with this number; null if there is none.</summary>
    public static Member? Read(string directory, long id) => Read(directory) is { } own && own.Id == id ? own : null;

    /// <summary>The line; null if there is none.</summary>
    public static Member? Read(string directory)
    {
        var path = Path.Combine(directory, Name);
        try
        {
            if (!File.Exists(path) || File.ReadAllText(path).Trim().Split('=', 2) is not [var key, var value])
                return null;
            return key.Split('.') is ["server", var number] && long.TryParse(number, out var id)
                ? Member.Parse(id, value, out _)
                : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <exception cref="IOException">The directory cannot be written.</exception>
    public static void Save(string directory, Member self)
    {
        if (Read(directory, self.Id)?.ToString() == self.ToString())
            return;

        // The directory's user could have left a link, through which root must not write.
        var path = Path.Combine(directory, Name);
        File.Delete(path + ".tmp");
        using (var file = new StreamWriter(new FileStream(path + ".tmp", FileMode.CreateNew)))
            file.Write($"server.{self.Id}={self}\n");
        SharedFiles.Replace(path + ".tmp", path);
    }
}
