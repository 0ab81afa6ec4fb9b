using Quoll.Admin.Http;
using Quoll.Tools.Survey;

namespace Quoll.Admin.Api;

/// <summary>The parts that answer about servers and their clients, by HTTP and by four-letter words.</summary>
internal sealed class ServerViews : IAsyncDisposable
{
    public ServerViews(AdminSubject subject)
    {
        var questions = new ServerQuestions(tls: null);
        Others = new OtherServers(subject.Configuration, questions);
        Overview = new Overview(subject, questions);
        History = new NumberHistory(Others, Overview);
        Recipes = new RecipeFinder(subject.Loop, Others, Overview);
        Sessions = new SessionList(subject.Loop, Recipes, Others, Overview);
        Load = new LoadReader(subject.Loop, Others, Overview);
        Settings = new SettingsReader(subject.Configuration, subject.Directory, Others, Overview);
    }

    public OtherServers Others { get; }

    public Overview Overview { get; }

    public NumberHistory History { get; }

    public RecipeFinder Recipes { get; }

    public SessionList Sessions { get; }

    public LoadReader Load { get; }

    public SettingsReader Settings { get; }

    public ValueTask DisposeAsync() => History.DisposeAsync();
}
