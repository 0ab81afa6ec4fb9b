using Quoll.Core.Clients;
using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Core.Roles;

/// <summary>
/// Keeps the server's report of <c>inheritAcls</c> true. A client that has read the report sends open ACLs below its
/// paths, and relies on the leader to replace them. So a member reports its leader's value, and closes the connections
/// that rely on a path that the value loses. The leader applies such a path until all members have done so.
/// </summary>
internal sealed class InheritanceReport(Replica replica)
{
    /// <summary>Begins a term. The waiting changes of a connection must not reach a leader that lacks a path.</summary>
    public void Begin(AclInheritance? ofLeader)
    {
        replica.Service.Hold.Close(RelyingOnMoreThan(ofLeader), Fallback.InheritanceEnded);
        (replica.Database.ReportedInheritance, replica.Database.PromisedInheritance) = (ofLeader, null);
    }

    /// <summary>Follows reloads during a term.</summary>
    /// <param name="learner">Null if this server leads.</param>
    /// <param name="master">Null if this server has no learners of its own.</param>
    public void Update(Learner? learner, LearnerMaster? master)
    {
        if (replica.State is not { Serves: true, Route: not null })
            return;
        var (database, dismissals) = (replica.Database, replica.Service.Dismissals);
        var ofLeader = learner is null ? database.Options.InheritAcls : learner.InheritAcls;
        if (ofLeader != database.ReportedInheritance)
        {
            var promised = database.PromisedInheritance ?? database.ReportedInheritance;
            (database.ReportedInheritance, database.PromisedInheritance) = (ofLeader, promised?.With(ofLeader));
            dismissals.Dismiss(
                RelyingOnMoreThan(ofLeader).FindAll(client => !client.IsDismissed), CloseReason.InheritanceEnded);
            master?.SendInheritance();
        }

        if (dismissals.AreDone && master?.IsInheritanceConfirmed != false)
        {
            database.PromisedInheritance = null;
            learner?.ConfirmInheritance();
        }
    }

    private List<Client> RelyingOnMoreThan(AclInheritance? rule) => [.. replica.Clients.All.Where(client =>
        client is { State: ClientState.Open, KnownInheritance: { } known } && rule?.Includes(known) != true)];
}
