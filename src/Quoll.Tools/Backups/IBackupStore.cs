namespace Quoll.Tools.Backups;

/// <summary>A file in a store.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Version">A text that changes whenever somebody writes the file.</param>
internal sealed record StoredFile(string Name, string Version)
{
    /// <summary>The file is in cold storage, from which it must be retrieved before it can be read.</summary>
    public bool IsArchived { get; init; }
}

/// <summary>A place for backups: files in one list, each written once.</summary>
internal interface IBackupStore : IDisposable
{
    /// <summary>All files, in any order.</summary>
    Task<IReadOnlyList<StoredFile>> ListAsync(CancellationToken stop);

    /// <summary>Copies a file to a stream.</summary>
    /// <exception cref="FileNotFoundException">There is no such file.</exception>
    Task ReadAsync(string name, Stream to, CancellationToken stop);

    /// <summary>Writes a new file. It is there, and on disk, once this returns; after a failure, it is not there at all.</summary>
    Task WriteAsync(string name, Func<Stream, Task> write, CancellationToken stop);

    Task DeleteAsync(string name, CancellationToken stop);
}
