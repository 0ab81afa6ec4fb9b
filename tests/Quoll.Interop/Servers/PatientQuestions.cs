using System.Net.Security;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Interop.Servers;

/// <summary>Asks running servers with a limit that a busy machine does not exceed.</summary>
internal static class PatientQuestions
{
    /// <summary>The same limit for <c>status</c>, <c>doctor</c>, <c>health</c> and <c>top</c>.</summary>
    public const string Option = "--timeout=60s";

    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    public static Task<SurveyedServer> AskAsync(string server, Func<SslClientAuthenticationOptions>? tls) =>
        new ServerQuestions(new FourLetterWord(tls).Within(Limit)).AskStateAsync(server, CancellationToken.None);
}
