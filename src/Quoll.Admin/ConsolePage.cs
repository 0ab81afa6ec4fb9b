using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quoll.Admin.Http;
using Quoll.Admin.Shapes;

namespace Quoll.Admin;

/// <summary>The console's page and its content policy, which are in this assembly.</summary>
internal static class ConsolePage
{
    private static readonly string[] AroundBody = Read("console.html").Split("<body>", 2);

    private static readonly (string Name, string Value)[] Headers =
    [
        ("Content-Security-Policy", Read("policy.txt").Trim()), ("Referrer-Policy", "no-referrer"),
        ("Cross-Origin-Resource-Policy", "same-origin"),
    ];

    /// <summary>Returns the page. With an overview in it, the browser needs no second request for the first frame.</summary>
    public static HttpAnswer With(OverviewAnswer? overview)
    {
        var json = overview is null ? "" : WebUtility.HtmlEncode(JsonSerializer.Serialize(overview, ApiJson.Default.OverviewAnswer));
        var page = $"""{AroundBody[0]}<body data-overview="{json}">{AroundBody[1]}""";
        return new HttpAnswer(StatusCodes.Status200OK, "text/html; charset=utf-8", page) { Headers = Headers };
    }

    private static string Read(string name)
    {
        using var file = typeof(ConsolePage).Assembly.GetManifestResourceStream(name)
            ?? throw new InvalidOperationException($"{name} is missing in the assembly");
        using var text = new StreamReader(file);
        return text.ReadToEnd();
    }
}
