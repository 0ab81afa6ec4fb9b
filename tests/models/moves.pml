/*
 * Changes that are sent again after an election, while their session moves between servers
 * (docs/internals/zab.md, "Connections outlive an election").
 *
 * One client sends numbered changes through two learners. It may abandon its connection at any moment and resume the
 * session at either learner. A server never notices that the client has left. The client sends no change before its
 * handshake is answered. Zab is assumed: a new epoch keeps any prefix of the log that contains all commits.
 *
 * Each BUG_ macro removes one precaution. check.sh lists the assertion that must then fail.
 */
#include "check.h"

#ifndef CHANGES
#define CHANGES 3
#endif
#define CONNECTIONS 3
#define EPOCHS 3

/* An entry of the log is the number of a change, MOVE, or REFUSED plus the number of a change (SessionMoved). */
#define MOVE 4
#define REFUSED 8
#define NONE 0
#define UNKNOWN 2               /* As the owner: neither of the learners 0 and 1. */
#define Bit(change) (1 << (change))

/* The assertions. */
hidden byte OnceAndInOrder;     /* No change runs twice, or after a later one. */
hidden byte NoGap;              /* A change runs only if the previous change of its connection has run. */
hidden byte NoLateChange;       /* A change that had not run when a resumption was answered never runs. */
hidden byte ReplyIsCommitted;   /* The client gets replies only for committed changes. */

/* The leader. A position in the log stands for a zxid, and the first is 1. */
byte Log[12], Last, Committed, Epoch = 1;
byte Owner = 0;                 /* Session.Owner */
byte LastMove;                  /* Session.MovedAt at the leader */

typedef Learner {
    byte Received, LastProcessed;
    byte TermEpoch = 1;         /* The epoch in which it has last served. */
    bool IsHolding;             /* ElectionHold: it has no leader. */
    bool IsTruncated;           /* It has applied entries that the new leader lacks. */
    bool IsRevalidating;
    byte Connection;            /* The number of the session's connection here, or NONE. */
    byte MovedAt;               /* The move that belongs to this connection or handshake. */
    bool HasSessionMoved;
    byte Unread;                /* A change that is still in the socket. */
    byte PendingWrites;         /* A set of changes, with one bit for each. */
    byte Withheld               /* The changes whose replies wait for the next leader. */
}
Learner Learners[2];
chan Requests[2] = [CHANGES] of { byte };
#define This Learners[s]

/* The client. */
byte ClientAt = 0, Current = 1, Sent, ConnectionOf[CHANGES + 1];
byte GivenUp;                   /* The changes that it may consider lost. */

hidden byte i, entry, logged;

/* Sets "logged" to the changes that the log has up to this position. */
inline CollectChanges(position) {
    logged = 0;
    for (i : 1 .. position) {
        logged = logged | (Log[i] < MOVE -> Bit(Log[i]) : 0)
    }
}

inline Propose(value) {
    Last++;
    Log[Last] = value
}

inline Reply(changes) {
    CollectChanges(Committed);
    CHECK(ReplyIsCommitted, (changes & ~logged) == 0)
}

inline Disconnect() {
    This.Connection = NONE;
    This.HasSessionMoved = false;
    This.Unread = NONE;
    This.PendingWrites = 0;
    This.Withheld = 0;
    This.MovedAt = 0
}

inline DisconnectIf(condition) {
    if
    :: condition -> Disconnect()
    :: else
    fi
}

/* ClientService.OnRequest: a connection whose session has moved ends at its next change. */
inline OnRequest() {
    if
#ifndef BUG_MOVED_CONNECTION_WRITES
    :: This.HasSessionMoved -> Disconnect()
#endif
    :: else ->
        This.PendingWrites = This.PendingWrites | Bit(This.Unread);
        Requests[s] ! This.Unread;
        This.Unread = NONE
    fi
}

/* LearnerRequests.OnChange. A new leader gives the session to the first learner that uses it. */
inline OnChange() {
    Requests[s] ? entry;
    if
    :: Owner != UNKNOWN && Owner != s -> Propose(REFUSED + entry)
    :: else ->
        CollectChanges(Last);
        CHECK(NoLateChange, (GivenUp & Bit(entry)) == 0);
        CHECK(OnceAndInOrder, logged < Bit(entry));
        CHECK(NoGap, ConnectionOf[entry - 1] != ConnectionOf[entry] || (logged & Bit(entry - 1)) != 0);
        Owner = s;
        Propose(entry)
    fi
}

/* The client opens a new connection, and the leader handles it in SessionMoves. Attempts share an uncommitted move. */
inline Resume() {
    Learners[ClientAt].IsRevalidating = false;
    Current++;
    ClientAt = s;
    Disconnect();
    Owner = s;
    if
#if defined(BUG_MOVES_NOT_LOGGED)
    :: true -> LastMove = Last
#elif defined(BUG_COMMITTED_MOVE_SHARED)
    :: LastMove != NONE
#elif !defined(BUG_ANSWER_BEFORE_COMMIT)
    :: LastMove > Committed
#endif
    :: else -> Propose(MOVE); LastMove = Last
    fi;
    This.MovedAt = LastMove;
    This.IsRevalidating = true
}

/* The leader's answer follows the COMMIT of the move, and precedes any later one. */
#ifdef BUG_ANSWER_BEFORE_COMMIT
#define IsAnswerDue true
#else
#define IsAnswerDue (This.LastProcessed == This.MovedAt)
#endif

inline OnRevalidated() {
    This.IsRevalidating = false;
    This.Connection = Current;
    CollectChanges(Last);
    GivenUp = (Bit(Sent + 1) - Bit(1)) & ~logged
}

/* RequestPipeline.Finish */
inline ApplyNext() {
    This.LastProcessed++;
    entry = Log[This.LastProcessed];
    if
    :: entry == MOVE && This.Connection != NONE && This.LastProcessed > This.MovedAt ->
        This.HasSessionMoved = true;
        DisconnectIf(This.PendingWrites != 0)
    :: entry > REFUSED -> DisconnectIf(This.PendingWrites & Bit(entry - REFUSED))
    :: entry < MOVE && (This.PendingWrites & Bit(entry)) ->
        This.PendingWrites = This.PendingWrites & ~Bit(entry);
        if
        :: This.IsHolding -> This.Withheld = This.Withheld | Bit(entry)
        :: else -> Reply(Bit(entry))
        fi
    :: else
    fi
}

inline ApplyReceived() {
    do
    :: This.LastProcessed < This.Received -> ApplyNext()
    :: else -> break
    od;
    skip                        /* A d_step cannot end with a jump. */
}

inline LoseRequests() {
    do
    :: len(Requests[s]) > 0 -> Requests[s] ? _
    :: else -> break
    od;
    skip
}

/* ElectionHold.OnRoleEnded: closes an unfinished handshake, and applies even uncommitted entries. */
inline OnRoleEnded() {
    This.IsHolding = true;
    DisconnectIf(This.IsRevalidating || This.LastProcessed < This.MovedAt);
    This.IsRevalidating = false;
    ApplyReceived()
}

/* The learner synchronizes with the leader. If it may keep its connection, it sends the pending changes again. */
inline OnServing() {
    LoseRequests();
#ifndef BUG_KEPT_AFTER_TRUNCATION
    DisconnectIf(This.IsTruncated || This.Received > Committed);
#endif
#ifndef BUG_KEPT_IN_SAME_EPOCH
    DisconnectIf(This.TermEpoch == Epoch);
#endif
    This.Received = Committed;
    This.LastProcessed = (This.LastProcessed > Committed -> Committed : This.LastProcessed);
    ApplyReceived();
    Reply(This.Withheld);
    for (i : 1 .. CHANGES) {
        if
        :: This.PendingWrites & Bit(i) -> Requests[s] ! i
        :: else
        fi
    }
    This.Withheld = 0;
    This.IsHolding = false;
    This.IsTruncated = false;
    This.TermEpoch = Epoch
}

/* Everything that happens at one learner or on its links. Each alternative is one indivisible step. */
proctype Server(byte s) {
end:
    do
    :: d_step {
        This.Connection == Current && This.Unread == NONE && Sent < CHANGES ->
        Sent++;
        ConnectionOf[Sent] = Current;
        This.Unread = Sent
    }
    :: d_step { !This.IsHolding && This.Unread != NONE -> OnRequest() }
    :: d_step { len(Requests[s]) > 0 -> OnChange() }

    /* The question about the session reaches the leader after this learner's earlier requests. */
    :: d_step { !This.IsHolding && Current < CONNECTIONS && len(Requests[s]) == 0 -> Resume() }
    :: d_step { This.IsRevalidating && IsAnswerDue -> OnRevalidated() }

    :: d_step { !This.IsHolding && This.Received < Last -> This.Received++ }
    :: d_step { This.LastProcessed < This.Received && This.LastProcessed < Committed -> ApplyNext() }
    :: d_step { !This.IsHolding -> OnRoleEnded() }
    :: d_step { This.IsHolding -> OnServing() }
    od
}

/* An election ends all roles, loses any number of uncommitted entries, and commits the rest. */
inline Elect() {
    d_step {
        for (s : 0 .. 1) {
            OnRoleEnded();
            LoseRequests()
        }
        Epoch++
    }
    do
    :: Last > Committed -> Log[Last] = NONE; Last--
    :: break
    od;
    Committed = Last;
    Owner = UNKNOWN;
    LastMove = NONE;
    for (s : 0 .. 1) {
        if
        :: This.Received > Last -> This.IsTruncated = true; This.Received = Last; This.LastProcessed = Last
        :: else
        fi
    }
    s = 0
}

init {
    byte s;
    atomic { Learners[0].Connection = Current; run Server(0); run Server(1) }
end:
    do
    :: d_step { Committed < Last -> Committed++ }
    :: atomic { Epoch < EPOCHS -> Elect() }
    od
}
