using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Quoll.Admin.Shapes;
using Quoll.Tests.Docs;

namespace Quoll.Tests.Admin;

/// <summary>To update the file, run this test with <c>QUOLL_ACCEPT_DOCS=1</c> and commit it.</summary>
public sealed class OpenApiTests
{
    private const string Description =
        "Generated from the server's types; do not edit. See api.md for permissions and limits. "
        + "Times are milliseconds since 1970. Zxids and session ids are hexadecimal strings.";

    private static readonly JsonSerializerOptions Layout = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        NewLine = "\n",
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private readonly OpenApiSchemas _schemas = new();

    [Fact]
    public void The_OpenAPI_file_has_the_types_of_the_api()
    {
        var login = new
        {
            type = "apiKey",
            @in = "header",
            name = "Authorization",
            description = "One of 'digest USER:PASSWORD', 'sasl USER:PASSWORD' and 'token TOKEN'.",
        };
        var document = new
        {
            openapi = "3.1.0",
            info = new { title = "Quoll HTTP API", version = "1", description = Description },
            servers = new[] { new { url = "http://127.0.0.1:8080" } },
            security = new Dictionary<string, string[]>[] { [], new() { ["login"] = [] }, new() { ["tls"] = [] } },
            paths = OpenApiRoutes.All.GroupBy(route => route.Path)
                .ToDictionary(path => path.Key, path => path.ToDictionary(route => route.Method, OperationOf)),
            components = new
            {
                securitySchemes = new { login, tls = new { type = "mutualTLS" } },
                schemas = _schemas.Named,
            },
        };

        GeneratedTables.CheckFile("openapi.json", JsonSerializer.Serialize(document, Layout) + "\n");
    }

    private static string MediaTypeOf(Type answer) => answer.Name switch
    {
        nameof(Stream) => "application/octet-stream",
        nameof(FeedLine) => "application/x-ndjson",
        _ => "application/json",
    };

    private object OperationOf(OpenApiRoute route) => new
    {
        operationId = $"{route.Method}-{(route.Topic is "" ? "routes" : route.Topic)}",
        route.Summary,
        route.Parameters,
        requestBody = route.Body is { } body ? RequestOf(body) : null,
        responses = new Dictionary<string, object>
        {
            ["200"] = ResponseOf("The request succeeded.", route.Answers),
            ["default"] = ResponseOf("The request failed.", [typeof(ErrorAnswer)]),
        },
    };

    // The server requires this content type for every body, even for a file.
    private object RequestOf(Type body) =>
        new { required = true, content = new Dictionary<string, object> { ["application/json"] = ContentOf([body]) } };

    private object ResponseOf(string description, Type[] answers) => new
    {
        description,
        content = answers.GroupBy(MediaTypeOf).ToDictionary(types => types.Key, types => ContentOf([.. types])),
    };

    private object ContentOf(Type[] types) => types switch
    {
        [{ Name: nameof(Stream) }] => new { },
        [var type] => new { schema = _schemas.Of(type) },
        _ => new { schema = new { oneOf = Array.ConvertAll(types, _schemas.Of) } },
    };
}
