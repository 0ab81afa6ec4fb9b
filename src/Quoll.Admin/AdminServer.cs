using System.Net;
using Microsoft.AspNetCore.Http;
using Quoll.Admin.Api;
using Quoll.Admin.Commands;
using Quoll.Admin.Http;
using Quoll.Server.Config;
using Quoll.Server.Loop;
using Quoll.Server.Status;

namespace Quoll.Admin;

/// <summary>The pages of the admin server and of the port for metrics.</summary>
internal sealed class AdminServer(
    Func<ServerConfig> configuration, AdminCommands commands, SnapshotCommand snapshot, ShedCommand shed,
    ApiServer api, PeerLoop loop)
{
    private const string MetricsPath = "/metrics";
    private readonly AdminSettings _settings = configuration().Admin;

    public async Task<HttpAnswer> AnswerAsync(HttpRequest request)
    {
        var path = request.Path.Value!;
        var isForBrowsers = path.StartsWith(ApiServer.Root, StringComparison.Ordinal) || path == "/";
        if (!IsMeant(request) && (isForBrowsers || !IsOpen))
        {
            return HttpAnswer.Of(
                StatusCodes.Status421MisdirectedRequest,
                $"Unknown host name {request.Host.Host}. If it is a name of this server, add it to admin.hosts.\n");
        }

        if (path.TrimEnd('/') == _settings.Commands)
        {
            var names = AdminCommands.Names.Concat([SnapshotCommand.Name, SnapshotCommand.Restore, ShedCommand.Name])
                .Order(StringComparer.Ordinal);
            return new HttpAnswer(StatusCodes.Status200OK, null, string.Concat(names.Select(LinkTo)));
        }

        if (CommandOf(path) is { } command)
            return await RunAsync(command, request);
        if (isForBrowsers && _settings.HasConsole)
            return path == "/" ? ConsolePage.With(await api.TryReadOverviewAsync(request)) : await api.AnswerAsync(request);
        return path switch
        {
            "/livez" or "/startupz" => HttpAnswer.Of(StatusCodes.Status200OK, await loop.AskAsync(_ => "ok\n")),
            "/readyz" => await loop.AskAsync(ServerReadiness.WhyNot) is { } why
                ? HttpAnswer.Of(StatusCodes.Status503ServiceUnavailable, $"This server serves no clients: {why}.\n")
                : HttpAnswer.Of(StatusCodes.Status200OK, "ok\n"),
            MetricsPath => await MeasureAsync(),
            _ => HttpAnswer.Of(StatusCodes.Status404NotFound,
                $"Not found. The commands are at {_settings.Commands}.\n"),
        };
    }

    /// <summary>The name of the command at a path; null for another path.</summary>
    public string? CommandOf(string path) => !path.StartsWith(_settings.Commands + "/", StringComparison.Ordinal) ? null
        : path[(_settings.Commands.Length + 1)..] switch
        {
            "snap" => SnapshotCommand.Name,
            "rest" => SnapshotCommand.Restore,
            "shed" => ShedCommand.Name,
            var name => name,
        };

    /// <summary>Answers a request at the port that <c>metricsProvider.httpPort</c> names.</summary>
    public async Task<HttpAnswer> AnswerMetricsAsync(HttpRequest request) => request.Path == MetricsPath
        ? await MeasureAsync()
        : HttpAnswer.Of(StatusCodes.Status404NotFound, $"Not found. This port serves only {MetricsPath}.\n");

    private async Task<HttpAnswer> RunAsync(string name, HttpRequest request)
    {
        try
        {
            return name switch
            {
                SnapshotCommand.Name => await snapshot.AnswerAsync(request),
                SnapshotCommand.Restore => await snapshot.RestoreAsync(request),
                ShedCommand.Name => await shed.AnswerAsync(request),
                _ => await commands.AnswerAsync(name, request),
            };
        }
        catch (ApiException e)
        {
            // As in Apache's server, a header that proves nothing is a failed login.
            var status = e.Status == StatusCodes.Status400BadRequest ? StatusCodes.Status401Unauthorized : e.Status;
            return new HttpAnswer(status, "application/json", AdminCommands.Write(name, _ => e.Message));
        }
    }

    private async Task<HttpAnswer> MeasureAsync() => new(
        StatusCodes.Status200OK, "text/plain; version=0.0.4; charset=utf-8",
        await commands.MeasureAsync(_settings.CountersEndInTotal));

    private string LinkTo(string command) => $"<a href=\"{_settings.Commands}/{command}\">{command}</a>\n<br/>\n";

    private bool IsOpen => _settings.Http.IsPublic;

    // With HTTPS, the browser has compared the name with this server's certificate.
    private bool IsMeant(HttpRequest request) =>
        request.HttpContext.Features.Get<HttpsConnection>() is not null || IsOwnName(request.Host.Host);

    // A page in the operator's browser can make its own name stand for this machine, and then read all answers. It cannot do so with an
    // address, nor with the names in the configuration. Old probes send no name.
    private bool IsOwnName(string host) =>
        host is "" or "localhost" || IPAddress.TryParse(host.Trim('[', ']'), out _)
        || OwnNames().Contains(host, StringComparer.OrdinalIgnoreCase);

    private IEnumerable<string> OwnNames()
    {
        var quorum = configuration().Quorum;
        var own = quorum.Ensemble is null ? [] : quorum.Self.Addresses.Select(address => address.Host).Append(quorum.Self.ClientHost ?? "");
        return own.Concat(_settings.Hosts).Append(Environment.MachineName);
    }
}
