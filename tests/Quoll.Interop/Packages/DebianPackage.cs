using Quoll.Interop.Packages;
using Quoll.Interop.Servers;

[assembly: AssemblyFixture(typeof(DebianPackage))]

namespace Quoll.Interop.Packages;

/// <summary>The Debian package that all tests share. It is built when the first test asks for it.</summary>
public sealed class DebianPackage : IDisposable
{
    private readonly TempDirectory _directory = new();
    private readonly Lazy<Task<string>> _file;

    public DebianPackage() => _file = new(() => Deliverables.DebianPackageAsync(_directory.Path));

    /// <summary>Copies the package into a directory, and returns the path of the copy.</summary>
    public async Task<string> CopyToAsync(string directory)
    {
        var file = new FileInfo(await _file.Value);
        Directory.CreateDirectory(directory);
        return file.CopyTo(Path.Combine(directory, file.Name)).FullName;
    }

    public void Dispose() => _directory.Dispose();
}
