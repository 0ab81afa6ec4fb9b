using System.Text.RegularExpressions;
using Quoll.Interop.Packages;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Manual;

/// <summary>Plays the scenes that no other class has, and checks the commands in the manual's sentences.</summary>
public sealed class ManualTests(DebianPackage package)
{
    // The blocks that build take many minutes, so only the nightly tier asks for them.
    public static TheoryDataRow<string>[] Scenes => Environment.GetEnvironmentVariable("QUOLL_MANUAL_SCENE") is { } name
        ? Scene.Rows(name)
        : Scene.Rows(Scene.All.Except(OfOtherClasses.Select(row => row.Data)).Except(["nightly"]));

    private static TheoryDataRow<string>[] OfOtherClasses =>
    [
        .. ReadmeSceneTests.Scenes, .. ChecklistSceneTests.Scenes, .. StartSceneTests.Scenes,
        .. MaintenanceSceneTests.Scenes,
    ];

    [Theory]
    [MemberData(nameof(Scenes))]
    public Task The_commands_of_a_page_work_as_written(string scene) => Scene.PlayAsync(scene, package);

    [Fact]
    public async Task The_commands_and_options_that_sentences_mention_exist()
    {
        var mentions = ManualPage.All.SelectMany(page => page.Mentions)
            .Where(mention => mention.StartsWith("quoll ", StringComparison.Ordinal))
            .ToLookup(mention => Regex.Match(mention, "^quoll( [a-z][a-zA-Z]*( list| verify)?)?").Value);
        Assert.NotEmpty(mentions);
        foreach (var command in mentions)
        {
            string[] arguments = [.. command.Key.Split(' ')[1..], "--help"];
            var help = (await PackagingScript.RunAsync(new(ServerCommand.QuollProgram, arguments))).Success();

            Assert.Matches($@"Usage:\s+{command.Key} ", help);
            foreach (Match option in Regex.Matches(string.Join(' ', command), @" --?[a-zA-Z][\w-]*"))
                Assert.True(Regex.IsMatch(help, $"{option}[ ,]"), $"{command.Key} has no option{option}");
        }
    }
}
