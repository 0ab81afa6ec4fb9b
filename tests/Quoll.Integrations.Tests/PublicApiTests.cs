using Quoll.Tests;

namespace Quoll.Integrations.Tests;

/// <summary>Compares the public API of each integration with an approved list.</summary>
public sealed class PublicApiTests
{
    public static TheoryData<string> Libraries =>
    [
        "Quoll.ServiceDiscovery", "Quoll.Orleans", "Quoll.Aspire.Hosting", "Quoll.Aspire.Client", "Quoll.OpenTelemetry",
        "Quoll.Polly", "Quoll.Akka",
    ];

    [Theory]
    [MemberData(nameof(Libraries))]
    public void The_public_api_is_the_one_that_was_approved(string library) =>
        PublicApi.AssertApproved(library, "tests/Quoll.Integrations.Tests/PublicApi");
}
