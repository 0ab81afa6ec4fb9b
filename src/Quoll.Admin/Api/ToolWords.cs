using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Quoll.Admin.Http;
using Quoll.Admin.Shapes;
using Quoll.Server.Status;
using Quoll.Tools.Survey;

namespace Quoll.Admin.Api;

/// <summary>Answers Quoll's own four-letter words with JSON, or with a line that says why not.</summary>
internal sealed class ToolWords(ViewGuard guard, ServerViews views, Func<OwnConsole> console) : IToolWords
{
    public string History() => views.History.Render();

    public string Console() => JsonSerializer.Serialize(console(), PeerJson.Default.OwnConsole);

    public async Task<string> ViewAsync(ViewQuestion question)
    {
        var parts = question.Line.Split('?', 2);
        var (topic, query) = (parts[0], new QueryCollection(QueryHelpers.ParseQuery(parts.ElementAtOrDefault(1))));
        try
        {
            var caller = await guard.IdentifyAsync(question, query.Hex("session"), query.Hex("pass"));
            if (topic == "member")
                return await guard.MayReadConfigAsync(caller) ? Member() : "it hides its members from this caller\n";
            return await guard.WhyRefusedAsync(question, caller) switch
            {
                null => await AnswerAsync(topic, query, caller),

                // The machines of the ensemble know its members, and may always send mntr.
                _ when topic == "self" && question.IsMember => await ReportAsync(null),
                var why => $"{why}\n",
            };
        }
        catch (Exception e) when (e is ApiException or IOException)
        {
            return $"{e.Message}\n";
        }
    }

    private async Task<string> AnswerAsync(string topic, IQueryCollection query, Caller caller)
    {
        var (json, sessions) = (PeerJson.Default, query.Sessions());
        return topic switch
        {
            "self" => await ReportAsync(caller),
            "clients" => JsonSerializer.Serialize(await views.Sessions.ReadOwnAsync(sessions), json.SessionsAnswer),
            "cons" => JsonSerializer.Serialize(
                await views.Sessions.ReadLinesAsync(sessions with { Limit = query.Limit(int.MaxValue) }),
                json.ConnectionLines),
            "load" => JsonSerializer.Serialize(
                await views.Load.ReadOwnAsync(query.Limit(50), caller.Identities), json.LoadAnswer),
            "servers" => JsonSerializer.Serialize(views.Settings.Read(), json.SettingsAnswer),
            _ => "it has only the topics self, member, clients, cons, load and servers\n",
        };
    }

    private string Member() => views.Overview.Member is { } member
        ? JsonSerializer.Serialize(member, SurveyJson.Default.MemberReport)
        : "it is standalone\n";

    private async Task<string> ReportAsync(Caller? admitted) => JsonSerializer.Serialize(
        await views.Overview.ReportAsync(OpenFiles.Count(), admitted?.Identities), SurveyJson.Default.OwnReport);
}
