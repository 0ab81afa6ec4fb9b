using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Tests.Tools;

internal static class OwnReports
{
    /// <summary>The report of a standalone server that has nothing to say but these numbers and findings.</summary>
    public static OwnReport Of(ServerAnswer server, IReadOnlyDictionary<string, double> numbers, params Finding[] ofTree) =>
        new(server, null, [], numbers, ofTree, SecretReport.Of(null), [], RevokedReport.None, [], new(0, 0, null, 0, 0));

    /// <summary>A server that has answered with this report.</summary>
    public static SurveyedServer From(OwnReport report) =>
        new SurveyedServer(report.Server.Name, Contact.Answered).With(report);

    /// <summary>A member in a role, of which nothing else is known.</summary>
    public static SurveyedServer InRole(string name, long? id, ServerRole role) =>
        new(name, role == ServerRole.Silent ? Contact.Refused : Contact.Answered) { Id = id, Role = role };
}
