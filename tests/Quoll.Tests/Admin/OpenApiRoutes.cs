using Quoll.Admin.Api;
using Quoll.Admin.Shapes;

namespace Quoll.Tests.Admin;

internal sealed record OpenApiParameter(string Name, string Description, object Schema)
{
    public string In { get; init; } = "query";

    public bool Required { get; init; }
}

internal sealed record OpenApiRoute(
    string Method, string Topic, string Summary, Type[] Answers, params OpenApiParameter[] Parameters)
{
    /// <summary>The type of the request's body; <see cref="Stream"/> for a file.</summary>
    public Type? Body { get; init; }

    public string Path =>
        ApiServer.Root + Topic + (Parameters is [{ In: "path" } first, ..] ? $"/{{{first.Name}}}" : "");
}

/// <summary>The routes of the OpenAPI file. The interop tests compare them with those that a server lists.</summary>
internal static class OpenApiRoutes
{
    private static readonly Type[] Changed = [typeof(ZnodeAnswer), typeof(MadeAnswer)];

    private static readonly OpenApiParameter Znode =
        InPath(Text("path", "The znode's path without its leading slash, such as app/config. Do not encode slashes."));

    private static readonly OpenApiParameter Below = Text("below", "Include only this znode and its descendants.");

    private static readonly OpenApiParameter[] OfSessions =
    [
        Text("like", "Include only sessions that match this text."),
        Choice("sort", "The order; by default, requests.", "requests", "client", "silent", "watches", "ephemerals"),
        Limit(50),
    ];

    public static OpenApiRoute[] All { get; } =
    [
        Get<RoutesAnswer>("", "List all routes."),
        Get<CallerAnswer>("caller", "Name your client certificate, and say whether the server accepts changes."),
        Get<ZnodeAnswer>("znodes", "Read a znode.", Znode, Choice("data", "Include data over 256 kB.", "all")),
        Get<ChildrenAnswer>("children", "List children.", Znode, Text("after", "Start after this name."), Limit(200)),
        Get<DeletePlanAnswer>("delete-plan", "Count what a recursive delete would remove.", Znode),
        Get<SizesAnswer>("sizes", "Measure a subtree and its largest children.", Znode, Limit(50)),
        Get<SearchAnswer>("search", "Find znodes.", Znode, Required(Text("name", "A part of the name.")), Limit(50)),
        Get<WorkListAnswer>("find-work", "List jobs, queues, partition groups and services.", Znode, Limit(200)),
        Get<WorkAnswer>("work", "Read the status of a job, a queue, a partition group or a service.", Znode),
        Get<Stream>("export", "Download a subtree, with one JSON record per line.", Znode),
        Get<OverviewAnswer>("overview", "Report the health of the ensemble and its servers."),
        Get<HistoryAnswer>("history", "Read the servers' metrics of the last 15 minutes."),
        Get<EventsAnswer>("events", "List recent events, such as elections."),
        Get<RecipesAnswer>("recipes", "List locks, elections and groups, with their holders and waiters."),
        Get<SessionsAnswer>("sessions", "List the sessions of all servers.", OfSessions),
        Get<SessionsAnswer>(
            "clients", "List this server's sessions.", [.. OfSessions, Text("ids", "Comma-separated session ids.")]),
        Get<LoadAnswer>("load", "List request rates by client, operation and path.", Limit(50)),
        new("get", "changes", "List recent changes or, with after, stream the feed with one record per line.",
            [typeof(ChangesAnswer), typeof(FeedLine)], Below, Limit(100),
            Choice("list", "What a page includes; by default, all.", "all", "no-receipts", "deletes"),
            Text("before", "The field next of the previous page."),
            Text("after", "Where the feed starts: a zxid, now or oldest. Not allowed with before or limit."),
            new("follow", "With false, the feed ends at the newest transaction.", new { type = "boolean" }),
            Choice("show", "What the feed includes; by default, data.", "data", "names", "counts")),
        Get<DifferenceAnswer>(
            "difference", "Compare znodes with an earlier state.", Below,
            Required(Hex("since", "Compare with the state just before this zxid.")),
            Choice("start", "If since deleted the root, start where the deletion of its subtree began.", "deletion")),
        Get<SettingsAnswer>("servers", "Read this server's settings and disk usage."),
        Get<EnsembleAnswer>("ensemble", "Read the settings and disk usage of all servers."),
        Post<SignInBody, SignInAnswer>("sign-in", "Exchange a password or a client certificate for a token."),
        new("delete", "sign-in", "Revoke the token.", [typeof(WritingAnswer)]),
        Post<WritingBody, WritingAnswer>("writing", "Allow the token to write for 15 minutes, or end that."),
        new("put", "znodes", "Set a znode's data. The body needs data.", Changed, Znode) { Body = typeof(SetBody) },
        new("post", "znodes", "Create a znode or a container.", Changed, Znode) { Body = typeof(CreateBody) },
        new("put", "acls", "Set a znode's ACL. The body needs acl.", Changed, Znode) { Body = typeof(AclBody) },
        new("delete", "znodes", "Delete a znode and its descendants.", [typeof(DeletedAnswer)], Znode,
            Required(Hex("zxid", "The zxid that delete-plan returned.")),
            Hex("czxid", "Refuse unless the znode was created by this zxid.")),
        Post<Stream, ImportedAnswer>(
            "import", "Import a subtree. The body is an exported file, with one JSON record per line.", Znode,
            Required(Choice(
                "existing", "The rule for conflicts; the values with plan are dry runs.",
                "skip", "replace", "plan", "plan-skip", "plan-replace")),
            Choice("acls", "The rule for the ACLs of existing znodes.", "keep", "replace"),
            Text("planned", "Refuse unless the plan is still that of the dry run that returned this value.")),
        Post<RestoreBody, RestoredAnswer>(
            "restore", "Undo a difference. The body needs since and until; dryRun only returns the plan.", Znode),
        Post<UndeleteBody, UndeletedAnswer>(
            "undelete", "Undo the last delete of a subtree; dryRun only returns the plan.", Znode),
        Post<QueueBody, QueueChangedAnswer>("queues", "Retry, drop or add items. The body needs action.", Znode),
        new("delete", "sessions", "End a session.", [typeof(EndedAnswer)], InPath(Hex("id", "The session's id."))),
    ];

    private static OpenApiRoute Get<TAnswer>(string topic, string summary, params OpenApiParameter[] parameters) =>
        new("get", topic, summary, [typeof(TAnswer)], parameters);

    private static OpenApiRoute Post<TBody, TAnswer>(
        string topic, string summary, params OpenApiParameter[] parameters) =>
        new("post", topic, summary, [typeof(TAnswer)], parameters) { Body = typeof(TBody) };

    private static OpenApiParameter Text(string name, string meaning) => new(name, meaning, new { type = "string" });

    private static OpenApiParameter Hex(string name, string meaning) =>
        new(name, meaning, new { type = "string", pattern = "^0x[0-9a-fA-F]+$" });

    private static OpenApiParameter Choice(string name, string meaning, params string[] values) =>
        new(name, meaning, new { type = "string", @enum = values });

    private static OpenApiParameter Limit(int byDefault) => new(
        "limit", $"The maximum number of results; by default, {byDefault}.",
        new { type = "integer", minimum = 1, maximum = Parameters.MaxAtOnce });

    private static OpenApiParameter Required(OpenApiParameter parameter) => parameter with { Required = true };

    private static OpenApiParameter InPath(OpenApiParameter parameter) => Required(parameter) with { In = "path" };
}
