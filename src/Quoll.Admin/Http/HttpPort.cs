using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quoll.Server;
using Quoll.Server.Config;

namespace Quoll.Admin.Http;

/// <summary>An answer to an HTTP request.</summary>
internal readonly record struct HttpAnswer(int Status, string? Type, string Text)
{
    private const string Plain = "text/plain; charset=utf-8";

    /// <summary>Writes what is sent instead of the text.</summary>
    public Func<Stream, Task>? Write { get; init; }

    public IReadOnlyList<(string Name, string Value)> Headers { get; init; } = [];

    public static HttpAnswer Of(int status, string text) => new(status, Plain, text);

    /// <summary>A file that browsers save.</summary>
    public static HttpAnswer Download(string name, Func<Stream, Task> write) => new(StatusCodes.Status200OK, "application/octet-stream", "")
    {
        Headers = [("Content-Disposition", $"attachment; filename*=UTF-8''{Uri.EscapeDataString(name)}")],
        Write = write,
    };
}

/// <summary>A port for HTTP. If another program has it, the server runs without it, and tries again.</summary>
/// <param name="settings">The address, the port, and the longest pause between two requests.</param>
/// <param name="purpose">The purpose of the port, for the log.</param>
/// <param name="answer">Answers a request.</param>
/// <param name="loggers">Kestrel's log.</param>
/// <param name="logger">The server's log.</param>
internal sealed class HttpPort(
    HttpSettings settings, string purpose, Func<HttpRequest, Task<HttpAnswer>> answer, ILoggerFactory loggers, ILogger logger)
    : IHttpApplication<HttpContext>, IAsyncDisposable
{
    private const int MaxConnections = 100;
    private const int MaxBodyLength = 4 << 20;
    private static readonly TimeSpan RetryPause = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMilliseconds(500);
    private readonly CancellationTokenSource _stop = new();
    private KestrelServer? _kestrel;
    private Task _retry = Task.CompletedTask;

    /// <summary>True for the paths that also take other requests than GET.</summary>
    public Func<PathString, bool> TakesChanges { get; init; } = _ => false;

    /// <summary>Null if the port has no HTTPS.</summary>
    public HttpsLayer? Https { get; init; }

    /// <summary>The number of the port; null while it is not open.</summary>
    public int? Number { get; private set; }

    /// <summary>Opens the port, now or later.</summary>
    public async Task StartAsync()
    {
        if (await TryOpenAsync() is not { } fault)
            return;
        logger.HttpPortClosed(purpose, fault.TrimEnd('.'));
        _retry = RetryAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _retry;
        if (_kestrel is not null)
        {
            using var timeout = new CancellationTokenSource(StopTimeout);
            await _kestrel.StopAsync(timeout.Token);
            _kestrel.Dispose();
        }

        _stop.Dispose();
    }

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public void DisposeContext(HttpContext context, Exception? exception)
    {
    }

    public async Task ProcessRequestAsync(HttpContext context)
    {
        var response = context.Response;
        var isAllowed = HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method)
            || TakesChanges(context.Request.Path);
        if (!isAllowed)
            response.Headers.Allow = "GET, HEAD";
        var answered = isAllowed
            ? await answer(context.Request)
            : HttpAnswer.Of(StatusCodes.Status405MethodNotAllowed, "Only GET is allowed here.\n");
        response.StatusCode = answered.Status;
        response.ContentType = answered.Type;
        foreach (var (name, value) in answered.Headers)
            response.Headers[name] = value;
        response.Headers.CacheControl = "no-store";
        response.Headers.XContentTypeOptions = "nosniff";
        await (answered.Write?.Invoke(response.Body) ?? response.WriteAsync(answered.Text, context.RequestAborted));
    }

    private async Task RetryAsync()
    {
        try
        {
            do
                await Task.Delay(RetryPause, _stop.Token);
            while (await TryOpenAsync() is not null);
        }
        catch (OperationCanceledException)
        {
            // The server stops.
        }
    }

    /// <summary>Returns why the port can't be opened; null if it is open.</summary>
    private async Task<string?> TryOpenAsync()
    {
        var options = new KestrelServerOptions { AddServerHeader = false };
        options.Limits.KeepAliveTimeout = settings.IdleTimeout;
        options.Limits.MaxConcurrentConnections = MaxConnections;
        options.Limits.MaxRequestBodySize = MaxBodyLength;
        if (settings.Address is { } address)
            options.Listen(address, settings.Port, Secure);
        else
            options.ListenAnyIP(settings.Port, Secure);
        var sockets = new SocketTransportFactory(Options.Create(new SocketTransportOptions()), loggers);
        var kestrel = new KestrelServer(Options.Create(options), sockets, loggers);
        try
        {
            await kestrel.StartAsync(this, _stop.Token);
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            kestrel.Dispose();
            var at = new IPEndPoint(settings.Address ?? IPAddress.Any, settings.Port);
            return e is SocketException ? $"{at}: {e.Message}" : e.Message;
        }

        _kestrel = kestrel;
        var opened = kestrel.Features.Get<IServerAddressesFeature>()!.Addresses.First();
        Number = BindingAddress.Parse(opened).Port;
        var url = Https is null ? opened : opened.Replace("http:", "https:", StringComparison.Ordinal);
        logger.HttpPortOpen(purpose, url);
        return null;
    }

    private void Secure(ListenOptions listen)
    {
        if (Https is { } https)
            listen.Use(http => connection => https.ServeAsync(connection, http));
    }
}
