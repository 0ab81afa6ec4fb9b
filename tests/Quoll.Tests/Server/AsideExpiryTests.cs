using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Core.Zab;
using Quoll.Server;

namespace Quoll.Tests.Server;

public sealed class AsideExpiryTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2026, 12, 26, 12, 0, 0, TimeSpan.Zero);
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("quoll-aside-");

    [Fact]
    public void Only_an_old_folder_without_a_known_conflict_is_deleted()
    {
        string[] kept = [NameOf(days: 6.9, keeps: false), NameOf(days: 400, keeps: true), "aside.mine", "copy"];
        foreach (var name in kept.Append(NameOf(days: 7.1, keeps: false)))
            File.WriteAllText(Path.Combine(_directory.CreateSubdirectory(name).FullName, "log.1"), "");
        File.WriteAllText(Path.Combine(_directory.FullName, "aside.100000005.log.1"), "");

        AsideExpiry.Run([_directory.FullName, _directory.FullName], Now, NullLogger.Instance);

        Assert.Equal(kept.Append("aside.100000005.log.1").Order(), _directory.GetFileSystemInfos().Select(each => each.Name).Order());
    }

    public void Dispose() => _directory.Delete(recursive: true);

    private static string NameOf(double days, bool keeps) => AsideFolders.NameOf(Now.AddDays(-days).ToUnixTimeMilliseconds(), keeps);
}
