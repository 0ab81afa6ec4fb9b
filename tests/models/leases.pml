/*
 * Leases and the expiry of one session (docs/internals/zab.md, "Leases").
 *
 * The servers form a chain: the leader, a follower, and that follower's observer. Each is the master of the next.
 * The client uses the last server of the chain, CLIENT_AT. The remaining voters are a quorum, which may confirm the
 * leader or elect a successor at any moment.
 *
 * Time passes in whole units, and any message may take any time. Pings and their answers have their own connection,
 * so they can overtake a handshake and its answer. A learner never hears that the session has expired.
 *
 * Each BUG_ macro removes one precaution. check.sh lists the assertion that must then fail.
 */
#include "check.h"

#define LEADER 0
#define FOLLOWER 1
#define OBSERVER 2

#ifndef DURATION
#define DURATION 2              /* Lease.Duration */
#endif
#ifndef TIMEOUT
#define TIMEOUT 2               /* Session.Timeout */
#endif
#ifndef LAST_INSTANT
#define LAST_INSTANT 6
#endif

/* The successor was configured with a lease of 1, and the session was created with a timeout of 1. */
#ifdef BUG_SUCCESSOR_USES_OWN_LEASE
#define LEASE_OF_LAST_TERM 1
#else
#define LEASE_OF_LAST_TERM DURATION
#endif
#ifdef BUG_TIMEOUT_NOT_LOGGED
#define LOGGED_TIMEOUT 1
#else
#define LOGGED_TIMEOUT TIMEOUT
#endif

#define NEVER 0                 /* Time starts at 1. */
#define Minus(a, b) ((a) > (b) -> (a) - (b) : 0)
#define HasLease(s) (Confirmed[s] != NEVER && Now < Confirmed[s] + DURATION)
#define HasSuccessor (SuccessorExpiry != NEVER)
#define IsOverdue (Now - ActiveAt >= TIMEOUT)
#define UnreportedTime(s) (s < CLIENT_AT && Granted[s].IsRunning -> Now - Granted[s].ReportedUpTo : 0)

/* The assertions. */
hidden byte TimeoutIsHonoured;      /* The session lasts for TIMEOUT after each request that was answered. */
hidden byte NoAnswerAfterExpiry;    /* No server answers a request of an expired session. */
hidden byte NoExpiryWhileRefused;   /* The session does not expire because the leader refused to read. */

/* A master's record of its learner. */
typedef GrantedLease {
    bool IsRunning;
    byte AnswerSent;            /* The code identifies this answer by its number; only the learner knows the time. */
    byte AnswerReceived;
    byte ReportedUpTo;
    byte ServedUntil
}

byte Now = 1;
byte Confirmed[3];              /* When each server's lease began. */
bool Touched[3];                /* The learner has heard from the session since its last report. */
GrantedLease Granted[3];        /* This array and the channels are indexed by the master. */
chan Pings[2] = [1] of { byte, byte };                  /* when it was sent; the start of the lease that it grants */
chan Answers[2] = [1] of { byte, byte, byte, bool };    /* when the ping and the answer were sent; the report */

byte Expiry = 1 + TIMEOUT;      /* The session's deadline at the leader. */
byte SuccessorExpiry = NEVER;
bool IsExpired;

mtype = { Elsewhere, Revalidating, Open };
mtype Connection = Elsewhere;
byte RevalidatedAt;             /* The next server to handle the answer to the handshake, starting with the leader. */
byte ActiveAt;
byte PromisedUntil;             /* The client relies on its session until then. */
bool IsRefused;                 /* A request arrived in time, but the leader has no lease and does not read it. */

hidden byte pingSent, answerSent, grant, unreported, wasTouched;

inline Touch(s) {
    if
    :: s == LEADER -> Expiry = Now + TIMEOUT
    :: else -> Touched[s] = true
    fi
}

/* SessionExpiry.TouchAt: the master's learner may answer the client for another timeout. */
inline TouchAt(s) {
    Touch(s);
    Granted[s].ServedUntil = Now + TIMEOUT
}

/* A learner whose lease has ended may have answered requests that it will never report. */
inline CheckGrantedLease(s) {
    if
    :: Granted[s].IsRunning && Now >= Granted[s].AnswerReceived + DURATION ->
        Granted[s].IsRunning = false;
        Granted[s].AnswerSent = NEVER;
        Granted[s].AnswerReceived = NEVER;
#ifndef BUG_NO_RENEWAL_AT_LEASE_END
        if
        :: Granted[s].ServedUntil > Granted[s].ReportedUpTo -> Touch(s)
        :: else
        fi
#endif
    :: else
    fi
}

/* Replica.Advance. The leader's session clock stops without a lease, which postpones the deadline. */
inline Advance() {
    if
    :: HasLease(LEADER) -> IsRefused = false    /* The client has had a whole unit in which to be heard. */
    :: else ->
#ifndef BUG_CLOCK_RUNS_WITHOUT_LEASE
        Expiry++
#endif
    fi;
    Now++;
    CheckGrantedLease(LEADER);
    CheckGrantedLease(FOLLOWER)
}

/* GrantedLease.Grant: the lease starts when the learner sent its last answer, and no later than the master's own. */
inline SendPing(s) {
    grant = NEVER;
    if
    :: Granted[s].IsRunning && Confirmed[s] != NEVER ->
#ifdef BUG_GRANT_OUTLASTS_MASTER
        grant = Granted[s].AnswerSent
#else
        grant = Minus(Granted[s].AnswerSent, Minus(Granted[s].AnswerReceived, Confirmed[s]))
#endif
    :: else
    fi;
    Pings[s] ! Now, grant
}

/* The learner renews its lease and reports the session. A follower adds how far its observer's reports lag. */
inline AnswerPing(s, learner) {
    Pings[s] ? pingSent, grant;
#ifdef BUG_LEASE_STARTS_AT_ARRIVAL
    grant = (grant == NEVER -> NEVER : Now);
#endif
    Confirmed[learner] = (grant > Confirmed[learner] -> grant : Confirmed[learner]);
#ifdef BUG_OBSERVER_LAG_NOT_REPORTED
    unreported = 0;
#else
    unreported = UnreportedTime(learner);
#endif
    Answers[s] ! pingSent, Now, unreported, Touched[learner];
    Touched[learner] = false
}

/* GrantedLease.OnAnswer: an answer that took longer than a lease renews nothing. */
inline OnAnswer(s) {
    Answers[s] ? pingSent, answerSent, unreported, wasTouched;
    Granted[s].ReportedUpTo = Minus(pingSent, unreported);
    if
    :: Now - pingSent < DURATION ->
        Granted[s].IsRunning = true;
        Granted[s].AnswerSent = answerSent;
        Granted[s].AnswerReceived = Now
    :: else
    fi;
    if
    :: wasTouched -> TouchAt(s)
    :: else
    fi
}

/* Handshake.OnRevalidated: the timeout counts from when the learner read the handshake. */
inline OnRevalidated() {
    RevalidatedAt = LEADER;
    if
#ifndef BUG_OVERDUE_HANDSHAKE_ANSWERED
    :: IsOverdue -> Connection = Elsewhere; ActiveAt = NEVER
#endif
    :: else ->
        Connection = Open;
        Touch(CLIENT_AT);
        PromisedUntil = ActiveAt + TIMEOUT;
#if defined(BUG_OVERDUE_HANDSHAKE_ANSWERED) || defined(BUG_ACTIVE_AT_ANSWER)
        ActiveAt = Now
#endif
    fi
}

inline AnswerRequest() {
    CHECK(NoAnswerAfterExpiry, !IsExpired);
    Touch(CLIENT_AT);
    ActiveAt = Now;
    PromisedUntil = Now + TIMEOUT;
    IsRefused = false
}

inline Expire() {
    CHECK(TimeoutIsHonoured, Now >= PromisedUntil);
    IsExpired = true
}

/* With an observer, each link has either a ping or an answer under way. That keeps the search small enough. */
#define MayPing(s) (len(Pings[s]) == 0 && (CLIENT_AT != OBSERVER || len(Answers[s]) == 0))
#define MayAnswer(s) (len(Pings[s]) > 0 && len(Answers[s]) == 0)

/* Each alternative is one indivisible step of one server. Spin tries them in every order. */
init {
#if CLIENT_AT == OBSERVER
    Confirmed[LEADER] = Now;
#endif
end:
    do
#if CLIENT_AT == OBSERVER
    /* A complete search with an observer fits into memory only if the leader keeps its quorum. */
    :: d_step { Now < LAST_INSTANT -> Advance(); Confirmed[LEADER] = Now }
#else
    :: d_step { Now < LAST_INSTANT -> Advance() }

    /* The other voters confirm the leader, or elect a successor, which never hears from the client. */
    :: d_step { !HasSuccessor -> Confirmed[LEADER] = Now }
    :: d_step { !HasSuccessor -> SuccessorExpiry = Now + LEASE_OF_LAST_TERM + LOGGED_TIMEOUT }
    :: d_step { HasSuccessor && Now >= SuccessorExpiry -> Expire() }
#endif

    /* SessionExpiry.ExpireBatch. Once there is a successor, the old leader cannot commit an expiry. */
    :: d_step {
        HasLease(LEADER) && !HasSuccessor && Expiry <= Now - UnreportedTime(LEADER) ->
        CHECK(NoExpiryWhileRefused, !IsRefused);
        Expire()
    }

#if CLIENT_AT == LEADER
    /* The leader knows of its own expiries, but not of its successor's. */
    :: d_step { HasLease(LEADER) && (!IsExpired || Now < Expiry) -> AnswerRequest() }
    :: d_step { !HasLease(LEADER) && Now < Expiry -> IsRefused = true }
#else
    :: d_step { MayPing(LEADER) -> SendPing(LEADER) }
    :: d_step { MayAnswer(LEADER) -> AnswerPing(LEADER, FOLLOWER) }
    :: d_step { len(Answers[LEADER]) > 0 -> OnAnswer(LEADER) }

    /* The client resumes its session. The leader's answer passes down the chain. */
    :: d_step { Connection == Elsewhere && HasLease(CLIENT_AT) -> Connection = Revalidating; ActiveAt = Now }
    :: d_step {
        Connection == Revalidating && RevalidatedAt < CLIENT_AT && (RevalidatedAt != LEADER || !IsExpired) ->
        TouchAt(RevalidatedAt);
        RevalidatedAt++
    }
    :: d_step { Connection == Revalidating && RevalidatedAt == CLIENT_AT -> OnRevalidated() }
    :: d_step { Connection == Open && HasLease(CLIENT_AT) && !IsOverdue -> AnswerRequest() }
#endif

#if CLIENT_AT == OBSERVER
    :: d_step { MayPing(FOLLOWER) -> SendPing(FOLLOWER) }
    :: d_step { MayAnswer(FOLLOWER) -> AnswerPing(FOLLOWER, OBSERVER) }
    :: d_step { len(Answers[FOLLOWER]) > 0 -> OnAnswer(FOLLOWER) }
#endif
    od
}
