using Quoll.Cli.Shell;
using Quoll.Client;
using Quoll.Core.Access;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli.Doctor;

/// <summary>Checks that <c>inheritAcls</c> protects its subtrees. It has no findings if no voter has the key.</summary>
internal static class InheritanceChecks
{
    public static async Task<List<Finding>> RunAsync(
        ShellSurvey survey, IEnumerable<ServerAnswer> servers, CancellationToken stop)
    {
        var voters = await Task.WhenAll(
            servers.Where(server => server.Role != ServerRole.Observer).Select(each => AskAsync(survey, each, stop)));
        if (Array.Find(voters, voter => voter.Rule is not null) is not { Rule: { } rule } first)
            return [];
        var findings = voters.Where(voter => voter.Failure is not null)
            .Select(voter => Finding.Warn($"inheritAcls of {voter.Name} was not compared: {voter.Failure}", ""))
            .ToList();
        var values = voters.Where(voter => voter.Failure is null)
            .ToLookup(voter => voter.Rule?.ToString() ?? "not set", voter => voter.Name);
        if (values.Count > 1)
        {
            var parts = values.Select(names => $"{string.Join(", ", names)} ({names.Key})");
            findings.Add(Finding.Fault(
                $"The voters differ in inheritAcls: {string.Join("; ", parts)}.",
                "A leader without a path creates open znodes there. Give all voters the same value, and reload. "
                + "Apache's server and older versions of Quoll ignore this key."));
        }

        var client = survey.ClientAt(first.Name);
        var roots = rule.Roots.Prepend("/").Distinct();
        return [.. findings, .. await Task.WhenAll(roots.Select(root => CheckRootAsync(client, root, stop)))];
    }

    private static async Task<Voter> AskAsync(ShellSurvey survey, ServerAnswer server, CancellationToken stop)
    {
        if (server is not { Serves: true, IsAsked: true } || survey.Failures.ContainsKey(server.Name))
            return new(server.Name, null, "no session could be opened there.");
        try
        {
            return new(server.Name, await InheritedAcls.AskAsync(survey.ClientAt(server.Name), stop), null);
        }
        catch (ZooKeeperException e)
        {
            return new(server.Name, null, e.Message);
        }
    }

    private static async Task<Finding> CheckRootAsync(ZooKeeperClient client, string root, CancellationToken stop)
    {
        var arguments = root == "/" ? "/ world:anyone:r,SCHEME:ID:cdrwa" : $"-R {Copying.Quote(root)} SCHEME:ID:cdrwa";
        try
        {
            await client.SyncAsync("/", stop);
            return InheritedAcls.IsOpen((await client.GetAclAsync(root, stop)).Entries)
                ? Finding.Fault(
                    $"inheritAcls is set, but anybody may change {root}.",
                    $"Give it to its owner: quoll setAcl {arguments}")
                : Finding.Ok($"inheritAcls: {root} is closed");
        }
        catch (NoNodeException)
        {
            return Finding.Fault(
                $"inheritAcls names {root}, which does not exist.",
                $"Correct the key, or create it for its owner: quoll create {Copying.Quote(root)} '' SCHEME:ID:cdrwa");
        }
        catch (NoAuthException)
        {
            return Finding.Ok($"inheritAcls: {root} exists. Not checked: its ACL, which you may not read");
        }
        catch (ZooKeeperException e)
        {
            return Finding.Warn($"The ACL of {root} was not checked: {e.Message}", "");
        }
    }

    private sealed record Voter(string Name, AclInheritance? Rule, string? Failure);
}
