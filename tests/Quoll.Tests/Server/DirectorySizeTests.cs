using Quoll.Server.Files;

namespace Quoll.Tests.Server;

public sealed class DirectorySizeTests
{
    [Fact]
    public void A_file_that_is_deleted_after_the_listing_does_not_count()
    {
        var directory = Directory.CreateTempSubdirectory("quoll-size-");
        try
        {
            File.WriteAllText(Path.Combine(directory.FullName, "stays"), "123");
            File.WriteAllText(Path.Combine(directory.FullName, "goes"), "12345");
            var listed = Array.ConvertAll(Directory.GetFiles(directory.FullName), path => new FileInfo(path));
            File.Delete(Path.Combine(directory.FullName, "goes"));

            Assert.Equal(3, DataDirectory.TotalSize(listed));
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }
}
