using Quoll.Tools.Survey;
using static Quoll.Cli.Init.InitNames;
using static Quoll.Server.Config.ShellQuote;

namespace Quoll.Cli.Init;

/// <summary>The operator's remaining steps. They follow from the request, so a repeat prints them again.</summary>
internal sealed class InitSteps(InitFolder folder, InitPlan plan, RevokedReport revoked)
{
    private static readonly string[] OpenAtFirst = ["/", "/zookeeper", "/zookeeper/quota"];

    private string AdminFolder => folder.PathOf($"clients/{InitNames.Admin}");

    public List<string> After(InitRequest request)
    {
        List<string> lines =
        [
            $"The files are in {folder.Root}. Back up this directory and keep it secret: ca.key grants full access.",
            $"The certificates expire at {plan.Expires:u}. Before then, run: quoll init {Quote(folder.Root)} --renew",
        ];
        var create = request.Applications.Select(name => $"  quoll create /{name} \"\" x509:CN={name}:cdrwa");
        if (request.Renews)
            lines.AddRange(["", "Install the new certificates. No server needs a restart:", .. Install("--renew")]);
        if (request.Revoked.Length > 0)
            lines.AddRange(AfterRevoking(request));
        if (request is { Servers: not null, Renews: false })
        {
            lines.AddRange(
            [
                "", "Install Quoll's Debian package or archive on each server, and start the new ensemble:",
                .. Install("--new"),
                "Use --new only for the first start of a new ensemble. To replace a lost machine, use --replace",
                "in place of --new, so that the new server does not vote before it has the data.",
                "", "Make the built-in znodes read-only, and give each application its subtree:", .. Connect(),
                .. OpenAtFirst.Select(path => $"  quoll setAcl {path} world:anyone:r"), .. create, "  quoll doctor",
                "", $"The console is at https://{Bracketed(plan.Servers[0])}:{InitTemplates.ConsolePort}. "
                    + $"Your browser needs ca.pem and client.p12 from {AdminFolder}.",
            ]);
        }
        else if (request.Applications.Length > 0)
        {
            lines.AddRange(["", "Give each new application its subtree:", .. Connect(), .. create]);
        }

        if (request.Renews || request.Applications.Length > 0)
            lines.AddRange(["", $"Finally, give each client its own folder from {folder.PathOf("clients")}."]);
        return lines;
    }

    private List<string> AfterRevoking(InitRequest request)
    {
        List<string> lines = request.Renews ? [] :
        [
            "", "The old keys work until each server has the new list. No server needs a restart:",
            .. Install("--renew"),
        ];
        var check = $"After 12 seconds, doctor must report \"{revoked}\" for all servers:";
        lines.AddRange(["", check, .. Connect(), "  quoll doctor", ""]);
        lines.AddRange(request.Revoked.Select(name => plan.ClientNamed(name) switch
        {
            null => $"Warning: {name} gets no new certificate, because it is not in {InitPlan.FileName}. If you meant "
                + $"another client, revoke that one: {string.Join(", ", plan.Applications.Prepend(InitNames.Admin))}.",
            InitNames.Admin => $"Give the operators their new folder, {AdminFolder}. The old key had all permissions, "
                + "so check the ACLs, for example with quoll export.",
            var client => $"Give {client} its new folder, {folder.PathOf($"clients/{client}")}.",
        }));
        return lines;
    }

    private IEnumerable<string> Install(string option)
    {
        foreach (var host in plan.Servers)
        {
            var home = FolderOf(host);
            yield return $"  scp -r {Quote(folder.PathOf($"servers/{home}"))} {Quote($"{Bracketed(host)}:")}";
            yield return $"  ssh -t {host} sudo sh {home}/install.sh {option}";
        }

        yield return "Then delete the copied folders, which contain private keys.";
    }

    private IEnumerable<string> Connect()
    {
        var servers = string.Join(',', plan.Servers.Select(host => $"{Bracketed(host)}:{InitTemplates.ClientPort}"));
        yield return $"  export QUOLL_SERVER={Quote(servers)}";
        yield return $"  export QUOLL_CLIENT_CONFIGURATION={Quote(Path.Combine(AdminFolder, "client.cfg"))}";
    }
}
