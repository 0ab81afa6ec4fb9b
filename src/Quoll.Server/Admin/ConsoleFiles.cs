using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quoll.Server.Api;

namespace Quoll.Server.Admin;

/// <summary>The files of the console, which are in this assembly.</summary>
internal static class ConsoleFiles
{
    // Nothing from elsewhere, and no text of a znode as HTML or as a script.
    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; frame-ancestors 'none'; "
        + "base-uri 'none'; form-action 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    private static readonly Dictionary<string, HttpAnswer> All = new()
    {
        ["/"] = Read("index.html", "text/html; charset=utf-8"),
        ["/app.js"] = Read("app.js", "text/javascript; charset=utf-8"),
        ["/app.css"] = Read("app.css", "text/css; charset=utf-8"),
    };

    /// <summary>Returns a file; null for another path.</summary>
    public static HttpAnswer? Find(string path) => All.TryGetValue(path, out var answer) ? answer : null;

    /// <summary>Returns the page with the overview in it, so that a browser shows its sentence before the script has run.</summary>
    public static HttpAnswer PageWith(OverviewAnswer overview)
    {
        var json = WebUtility.HtmlEncode(JsonSerializer.Serialize(overview, ApiJson.Default.OverviewAnswer));
        var sentence = WebUtility.HtmlEncode(overview.Headline.Text.TrimEnd('.'));
        var body = $"""<body><nav></nav><main data-overview="{json}"><div class="page"><h1>{sentence}</h1></div></main>""";
        return All["/"] with { Text = All["/"].Text.Replace("<body>", body, StringComparison.Ordinal) };
    }

    private static HttpAnswer Read(string name, string type)
    {
        using var file = typeof(ConsoleFiles).Assembly.GetManifestResourceStream(name)
            ?? throw new InvalidOperationException($"{name} is missing in the assembly");
        using var text = new StreamReader(file);
        return new HttpAnswer(StatusCodes.Status200OK, type, text.ReadToEnd())
        {
            Headers =
            [
                ("Content-Security-Policy", Policy), ("Referrer-Policy", "no-referrer"), ("Cross-Origin-Resource-Policy", "same-origin"),
            ],
        };
    }
}
