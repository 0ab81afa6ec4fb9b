using Quoll.Interop.Packages;

namespace Quoll.Interop.Manual;

// Classes run side by side, so the scenes are divided among several. There are only a few classes, because each scene
// boots up to five machines. ManualTests plays the scenes that no class here names.

public sealed class ReadmeSceneTests(DebianPackage package)
{
    public static TheoryDataRow<string>[] Scenes => Scene.Rows("README");

    [Theory]
    [MemberData(nameof(Scenes))]
    public Task The_commands_of_a_page_work_as_written(string scene) => Scene.PlayAsync(scene, package);
}

public sealed class ChecklistSceneTests(DebianPackage package)
{
    public static TheoryDataRow<string>[] Scenes => Scene.Rows("checklist");

    [Theory]
    [MemberData(nameof(Scenes))]
    public Task The_commands_of_a_page_work_as_written(string scene) => Scene.PlayAsync(scene, package);
}

public sealed class StartSceneTests(DebianPackage package)
{
    public static TheoryDataRow<string>[] Scenes => Scene.Rows("install", "migration", "tour");

    [Theory]
    [MemberData(nameof(Scenes))]
    public Task The_commands_of_a_page_work_as_written(string scene) => Scene.PlayAsync(scene, package);
}

public sealed class MaintenanceSceneTests(DebianPackage package)
{
    public static TheoryDataRow<string>[] Scenes =>
        Scene.Rows("backups", "change-members", "recovery", "restarts", "upgrade");

    [Theory]
    [MemberData(nameof(Scenes))]
    public Task The_commands_of_a_page_work_as_written(string scene) => Scene.PlayAsync(scene, package);
}
