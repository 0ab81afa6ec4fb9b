using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Zab;

/// <summary>A leader's records of learners that have taken all steps up to a state.</summary>
internal static class Handlers
{
    public static LearnerHandler Synced(long server, Zxid has, bool isObserver = false)
    {
        var learner = new LearnerHandler(new Link(null));
        learner.OnIntroduced(server, isObserver);
        learner.OnAsked(leaseOffer: 0);
        learner.OnPromised(has, wantsSnapshot: false, counts: true);
        learner.BeginSync(has, configVersion: 0);
        learner.OnSynced();
        return learner;
    }

    public static LearnerHandler Active(long server, Zxid has, bool isObserver = false)
    {
        var learner = Synced(server, has, isObserver);
        learner.Activate(default);
        return learner;
    }
}
