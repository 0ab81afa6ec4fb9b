/*
 * A learner's reports of one active session while its disk stalls (docs/internals/zab.md, "Leases").
 *
 * The network is healthy: the master pings once in each unit of time, and a learner that reads answers within it. The
 * master commits without this learner, and waits for no lease, like Apache's. The client is always active.
 *
 * With SECOND_CONNECTION, pings do not wait behind transactions. Each BUG_ macro removes one precaution. check.sh lists
 * the assertion that must then fail.
 */
#include "check.h"

#define TIMEOUT 3               /* Session.Timeout */
#define UNAPPLIED_LIMIT 1       /* Ensemble.UnappliedLimit, in transactions */
#define SHARE 3                 /* Ensemble.BacklogLimit */

/* The assertions. */
hidden byte NoExpiryWhileServed;
hidden byte MemoryIsBounded;

byte Unsynced;                  /* Committed transactions that the learner has read, and its disk lacks. */
byte Unreported;                /* The time since the master last heard of the session. */
bool Serves = true;

/* Learner.Accepts */
#if defined(SECOND_CONNECTION) || defined(BUG_STOPS_READING)
#define ReadsData (Unsynced <= UNAPPLIED_LIMIT)
#else
#define ReadsData true
#endif
#ifdef SECOND_CONNECTION
#define ReadsPings true
#else
#define ReadsPings ReadsData
#endif

init {
end:
    do
    :: d_step {
        Serves && ReadsData ->
        Unsynced++;
        CHECK(MemoryIsBounded, Unsynced <= SHARE + 1);
#if !defined(SECOND_CONNECTION) && !defined(BUG_NEVER_LEAVES)
        Serves = (Unsynced <= SHARE)
#endif
    }
    :: d_step { Unsynced > 0 -> Unsynced-- }
    :: d_step {
        Serves ->
        Unreported = (ReadsPings -> 0 : Unreported + 1);
        CHECK(NoExpiryWhileServed, Unreported < TIMEOUT)
    }
    od
}
