namespace Quoll.Tests;

/// <summary>Compares the public API of each library with an approved list, so that no change goes unnoticed.</summary>
public class PublicApiTests
{
    public static TheoryData<string> Libraries =>
    [
        "Quoll.Protocol", "Quoll.Core", "Quoll.Storage", "Quoll.Client", "Quoll.Recipes", "Quoll.Extensions",
        "Quoll.Testing", "Quoll.DistributedLock",
    ];

    [Theory]
    [MemberData(nameof(Libraries))]
    public void The_public_api_is_the_one_that_was_approved(string library) =>
        PublicApi.AssertApproved(library, "tests/Quoll.Tests/PublicApi");
}
