/*
 * The slot protocol of GridCache. Comments name the Swift types that implement each part.
 *
 * Each OMIT_… macro plants a mistake by leaving one mechanism out.
 */

#define SERVES(m) (HAS(running, m) && HAS(OWNERS(member[m].table), m))
#include "cluster.pml"

/* `Outbox`: what one member has yet to tell another. */
typedef Outbox {
    byte changed[KEYS];    /* the version of a change that waits */
    unsigned lacking : 2;  /* the keys that a comparison has found missing there */
    bit mayReplace;        /* the receiver held older versions of those */
    bit endsHandOver;      /* the next batch completes a handoff, or a repair that has a veto */
    bit handOver;          /* the reasons for a comparison; `RepairReason` */
    bit repair;
    bit missed             /* the receiver may have missed changes whose keys nobody remembers */
}
Outbox outboxes[MEMBERS * MEMBERS];
#define BOX(a, b) outboxes[(a) * MEMBERS + (b)]

typedef Member {
    byte table;         /* the members on which it places the slot: its view, without itself while it leaves */
    bit confirmed;      /* it may decide from its own copy; `Primacy` */
    bit draining;       /* it may hold entries without being an owner; `SlotTable` */
    bit ownedRecently;  /* `Handoff` */
    bit followsReturn;  /* a member that it had declared dead is back; `Rebalance` */
    bit followsLeave;   /* a member has just left, and may still be passing changes on; `RecentLeaves` */
    bit hasJustPlaced;  /* its next placement would overlap with the last one */
    bit isLeaving;      /* `Departure` */
    bit hasStandInNotice
}
Member member[MEMBERS];

/* One batch at a time can be delayed; all others arrive in the step that sends them. */
typedef Batch { byte from, to, table, entry[KEYS], changes, stamp; bit isUnderWay }
Batch batch;

#define OWNERS_AT(m) OWNERS(member[m].table)
#define OWNS(m) HAS(OWNERS_AT(m), m)
#define IS_PRIMARY(m) (FIRST(view[m]) == ONLY(m) && HAS(announced, m))
#define IS_SENDING(a, b) (batch.isUnderWay && batch.from == (a) && batch.to == (b))
#define UNCONFIRMED(a, b, k) MAX(BOX(a, b).changed[k], (IS_SENDING(a, b) && HAS(batch.changes, k) -> batch.entry[k] : 0))
#define HAS_CHANGES(a, b) (BOX(a, b).changed[0] || BOX(a, b).changed[1])
#define HAS_SENT_CHANGES(a, b) (!HAS_CHANGES(a, b) && !IS_SENDING(a, b))
#define IS_GONE(m) (!HAS(announced, m))
/* A member passes on the changes that reach it after its departure. */
#define HAS_PASSED_ON(unused, m) (!IS_GONE(m) || EACH(HAS_SENT_CHANGES, m))
#define HAS_SLOT(a, b) (BOX(a, b).lacking || BOX(a, b).endsHandOver)
#define MUST_COMPARE(a, b) (BOX(a, b).handOver || BOX(a, b).repair)
#define HAS_DELIVERED(a, b) (HAS_SENT_CHANGES(a, b) && !HAS_SLOT(a, b) && !MUST_COMPARE(a, b))
/* Whether b wants a's entry of key k: it does not take back what it may have evicted. */
#define IS_NEWS(a, b, k, floor) \
    (HELD(a, k) > HELD(b, k) && (HELD(b, k) != 0 || HELD(a, k) > (floor)) && !REFUSES(b, k, HELD(a, k)))
#define HAS_NEWS(a, b) (IS_NEWS(a, b, 0, store[b].floor) || IS_NEWS(a, b, 1, store[b].floor))

hidden byte k, o, w, before, after, theirFloor, witnesses, holders, veto, stray, held, wasMissed;
hidden byte sender, senderTable, entry[KEYS], changes, stamp;

inline clear(a, b) {
    BOX(a, b).changed[0] = 0; BOX(a, b).changed[1] = 0;
    BOX(a, b).lacking = 0; BOX(a, b).mayReplace = 0; BOX(a, b).endsHandOver = 0;
    BOX(a, b).handOver = 0; BOX(a, b).repair = 0; BOX(a, b).missed = 0
}

inline enqueue(a, b, key, version) { BOX(a, b).changed[key] = MAX(BOX(a, b).changed[key], version) }

/* `Replica.merge`: a member refuses a key that it lacks, up to its eviction stamp. */
inline merge(m, key, version) {
    WHEN(version > HELD(m, key))
        if
        :: REFUSES(m, key, version) -> HELD(m, key) = 0
#ifndef OMIT_EVICTION_STAMP
        :: !REFUSES(m, key, version) && !HELD(m, key) && version <= store[m].floor
#endif
        :: else -> HELD(m, key) = version
        fi
    END
}

/* ---- Placement: `Handoff.publish`, `OwnershipChange` ---- */

inline place(m, members) {
    before = OWNERS_AT(m);
    after = members;
#ifndef OMIT_TAKEOVER_POLL
    member[m].confirmed = member[m].confirmed && OWNERS(after) == OWNERS(view[m]);
#else
    member[m].confirmed = FIRST(after) == ONLY(m);
#endif
    for (o : 0 .. MEMBERS - 1) {
        for (k : 0 .. KEYS - 1) { entry[k] = MAX((o -> entry[k] : 0), UNCONFIRMED(m, o, k)) }
        wasMissed = o && wasMissed || BOX(m, o).missed;
        WHEN(HAS(view[m] & ~after, o)) clear(m, o) END
    }
    WHEN(view[m] && after & ~view[m] & ~JOINS) member[m].followsReturn = 1 END;
    member[m].hasJustPlaced = member[m].hasJustPlaced && !member[m].followsReturn;
#ifndef OMIT_VETO_AFTER_LEAVE
    WHEN(view[m] & ~after & ~announced && !EVERY(HAS_PASSED_ON, 0)) member[m].followsLeave = 1 END;
#endif
    view[m] = after;
    member[m].table = after & ~(member[m].isLeaving << m);
    after = OWNERS_AT(m);
    member[m].ownedRecently = member[m].ownedRecently || member[m].draining;
    member[m].draining = !HAS(after, m) && member[m].ownedRecently;
    for (o : 0 .. MEMBERS - 1) {
        BOX(m, o).missed = BOX(m, o).missed && HAS(after, o);
#ifndef OMIT_REROUTING
        WHEN(o != m && HAS(after & ~before, o)) enqueue(m, o, 0, entry[0]); enqueue(m, o, 1, entry[1]) END;
#endif
#ifndef OMIT_REROUTING_OF_MISSED
        WHEN(o != m && HAS(after & ~before, o) && wasMissed) BOX(m, o).missed = 1 END;
#endif
        WHEN(o != m && HAS(after & ~before, o) && member[m].ownedRecently && HAS(announced, m))
            BOX(m, o).handOver = 1;
#ifndef OMIT_MISSED_AFTER_RETURN
            BOX(m, o).missed = BOX(m, o).missed || member[m].followsReturn;
#endif
#ifndef OMIT_MISSED_IN_OVERLAP
            BOX(m, o).missed = BOX(m, o).missed || member[m].hasJustPlaced;
#endif
        END;
#ifndef OMIT_COMPARISON_AFTER_DEATH
        WHEN(o != m && HAS(before & after, m) && HAS(before & after, o) && FIRST(before) & announced & ~view[m])
            BOX(m, o).repair = 1
        END
#endif
    }
    member[m].ownedRecently = member[m].ownedRecently || HAS(after, m);
    member[m].hasJustPlaced = 1
}

inline distrust(m) { member[m].confirmed = 0 }

/* `StallWatch` */
inline resume(m) {
#ifndef OMIT_STALL_WATCH
    member[m].confirmed = 0;
#endif
    skip
}

inline forget(m) {
    for (o : 0 .. MEMBERS - 1) { clear(m, o) }
    HELD(m, 0) = 0; HELD(m, 1) = 0; store[m].floor = 0; view[m] = 0;
    member[m].table = 0; member[m].confirmed = 0; member[m].draining = 0; member[m].ownedRecently = 0;
    member[m].hasStandInNotice = 0; member[m].followsReturn = 0; member[m].hasJustPlaced = 0;
    member[m].followsLeave = 0
}

/* ---- Replication: `BatchComposer`, `ReplicationReceiver`, `Relay` ---- */

inline compose(a, b) {
    sender = a; senderTable = member[a].table; changes = 0;
    for (k : 0 .. KEYS - 1) {
        changes = changes | (BOX(a, b).changed[k] != 0) << k;
        entry[k] = (HAS(changes | BOX(a, b).lacking, k) -> HELD(a, k) : 0);
#ifndef OMIT_LOSS_TOMBSTONE
        WHEN(HAS(changes, k) && !HELD(a, k)) entry[k] = (BOX(a, b).changed[k] - 1) | 1 END;
#endif
#ifndef OMIT_MISSED_AFTER_COMPARISON
        WHEN(HAS(BOX(a, b).lacking, k) && BOX(a, b).mayReplace && !HELD(a, k)) BOX(a, b).missed = 1; BOX(a, b).repair = 1 END;
#endif
        BOX(a, b).changed[k] = 0
    }
    stamp = (BOX(a, b).endsHandOver && BOX(a, b).missed -> store[a].floor : 0);
    BOX(a, b).lacking = 0; BOX(a, b).mayReplace = 0; BOX(a, b).endsHandOver = 0;
    for (k : 0 .. KEYS - 1) { WHEN(entry[k]) printf("m%d sends version %d of key %d to m%d\n", a, entry[k], k, b) END };
    skip
}

inline receive(m) {
    for (k : 0 .. KEYS - 1) {
        WHEN(entry[k])
            held = HELD(m, k);
            merge(m, k, entry[k]);
            WHEN(!OWNS(m)) member[m].draining = 1 END;
            WHEN(HAS(view[m] & ~OWNERS_AT(m), sender)) member[m].confirmed = 0 END;
#ifndef OMIT_RELAY
            WHEN(HAS(changes, k) && (senderTable != member[m].table || !OWNS(m))
                && (held < entry[k] || OWNS(m) && !HAS(OWNERS_AT(m), sender)))
                for (o : 0 .. MEMBERS - 1) {
                    WHEN(o != m && HAS(OWNERS_AT(m), o) && !(OWNS(m) && o == sender)) enqueue(m, o, k, entry[k]) END
                }
            END
#endif
        END
    };
#ifndef OMIT_INHERITANCE
    WHEN(stamp) store[m].floor = MAX(store[m].floor, stamp); member[m].draining = !OWNS(m) END;
#endif
    skip
}

inline endDelay() {
    batch.from = 0; batch.to = 0; batch.table = 0; batch.entry[0] = 0; batch.entry[1] = 0;
    batch.changes = 0; batch.stamp = 0; batch.isUnderWay = 0
}

/* ---- Comparison: `SlotComparison`, `RepairScheduler`, `RepairResponder` ---- */

inline compare(a, b) {
    printf("m%d compares the slot with m%d\n", a, b);
    theirFloor = (OWNS(b) && !BOX(a, b).handOver -> store[b].floor : 0);
    for (k : 0 .. KEYS - 1) {
        BOX(a, b).lacking = BOX(a, b).lacking | IS_NEWS(a, b, k, theirFloor) << k;
        BOX(a, b).mayReplace = BOX(a, b).mayReplace || HAS(BOX(a, b).lacking, k) && HELD(b, k);
        WHEN(OWNS(a) && HAS(view[b], a) && IS_NEWS(b, a, k, store[a].floor)) HELD(a, k) = HELD(b, k) END;
#ifndef OMIT_DISCARD
        WHEN(BOX(a, b).missed && !HELD(a, k) && IS_LIVE(HELD(b, k)) && HELD(b, k) <= store[a].floor) evict(b, k) END
#endif
    }
    BOX(a, b).endsHandOver = BOX(a, b).handOver || BOX(a, b).repair && BOX(a, b).missed;
    BOX(a, b).handOver = 0; BOX(a, b).repair = 0
}

/* ---- Deciding: `Authority`, `WitnessPoll`, `Testimony`, `TakeoverTally` ---- */

#define STANDS_IN(m) (OWNS(m) && !IS_PRIMARY(m) && FIRST(OWNERS(view[m]) & REACHED(m)) == ONLY(m))
/* `Losses` */
#if defined(OMIT_EVICTION_POLL)
#define MAY_LACK(m) 0
#elif defined(OMIT_POLL_BEHIND_TOMBSTONE)
#define MAY_LACK(m) (!HELD(m, K) && (store[m].floor || HAS(FULL, m)))
#else
#define MAY_LACK(m) (HELD(m, K) % 2 || !HELD(m, K) && (store[m].floor || HAS(FULL, m)))
#endif
#ifndef OMIT_DISPUTE_OF_STRANGERS
#define KNOWS(w, m) (HAS(view[w], m) || !OWNS(w))
#else
#define KNOWS(w, m) 1
#endif
#ifndef OMIT_DISPUTE_OF_LEAVERS
#define IS_FED(w) (HAS(announced, w) || !HELD(w, K))
#else
#define IS_FED(w) 1
#endif
/* No holder has resigned, every owner knows the asker, and no witness takes itself or a member that the asker has not heard of for the primary. */
#define ACCEPTS(m, w) ((w) == (m) || !HAS(view[m] & REACHED(m), w) \
    || !IS_PRIMARY(w) && KNOWS(w, m) && IS_FED(w) && (FIRST(view[w]) & running & announced & ~accused & ~view[m]) == 0)
#define MAY_DECIDE(m) (HAS(ACTIVE, m) && (IS_PRIMARY(m) || STANDS_IN(m)) && (member[m].confirmed || EVERY(ACCEPTS, m)))
#ifndef OMIT_WAIT_FOR_LEFTOVERS
#define HAS_LEFTOVERS(w) member[w].draining
#else
#define HAS_LEFTOVERS(w) 0
#endif
#define HAS_MISSED_NOTHING(m, w) (!BOX(m, w).missed)
#ifndef OMIT_WAIT_FOR_VETOES
#define HAS_VETO(w) (store[w].floor && !EACH(HAS_MISSED_NOTHING, w))
#else
#define HAS_VETO(w) 0
#endif
#define CONFIRMS(m, w) (!HAS(view[m], w) || REACHES(m, w) && member[w].table == member[m].table \
    && HAS_DELIVERED(w, m) && !HAS_LEFTOVERS(w) && !HAS_VETO(w))

/* `Vetoes.veto` */
inline addVeto(m) {
    for (o : 0 .. MEMBERS - 1) {
#ifndef OMIT_VETO_OF_WAITING_CHANGE
        held = UNCONFIRMED(m, o, K);
        WHEN(held) veto = MAX(veto, held - 1) END;
#endif
#ifndef OMIT_VETO_IN_POLLS
        WHEN(BOX(m, o).missed) veto = MAX(veto, store[m].floor) END;
#endif
    };
    WHEN(member[m].followsLeave && IS_PRIMARY(m) && store[m].floor) veto = MAX(veto, store[m].floor - 1) END
}

/* Leaves the version that the decision depends on in `found`, and the former owners that hold the key in `holders`. */
inline poll(m, isBlind) {
    found = HELD(m, K); holders = 0; veto = 0; stray = 0;
    WHEN(!member[m].confirmed || !isBlind && MAY_LACK(m))
        witnesses = (IS_PRIMARY(m) && !member[m].confirmed -> view[m] : OWNERS(view[m]) | OWNERS_AT(m)) & REACHED(m);
        for (w : 0 .. MEMBERS - 1) {
            WHEN(!IS_PRIMARY(m) && FIRST(view[m]) == ONLY(w) && HAS(running, w)) member[w].hasStandInNotice = 1 END;
            WHEN(!isBlind && HAS(witnesses, w) && !HELD(w, K)) addVeto(w) END;
            WHEN(HAS(witnesses, w))
                if
                :: HAS(OWNERS_AT(m) | OWNERS(view[m]), w) -> found = MAX(found, HELD(w, K))
                :: else -> stray = MAX(stray, HELD(w, K))
                fi
            END
        }
#ifndef OMIT_VETO_OF_FORMER_OWNERS
        /* The asker has not sent its changes to former owners all along. */
        WHEN(!isBlind && !HELD(m, K) && stray > found) veto = MAX(veto, store[m].floor) END;
#endif
        found = 0;
        for (w : 0 .. MEMBERS - 1) {
            WHEN(HAS(witnesses, w))
                WHEN(IS_LIVE(HELD(w, K)) && HELD(w, K) <= veto && HAS(OWNERS_AT(m) | OWNERS(view[m]), w)) evict(w, K) END;
#ifndef OMIT_COPY_TO_FORMER_OWNER
                holders = holders | (HELD(w, K) != 0) << w;
#endif
                WHEN(w == m || !isBlind && HELD(w, K) > veto) found = MAX(found, HELD(w, K)) END
            END
        }
        WHEN(!REFUSES(m, K, found)) HELD(m, K) = found END;
        WHEN(IS_PRIMARY(m) && EVERY(CONFIRMS, m)) member[m].confirmed = 1 END
    END
}

inline change(m, isDeletion) {
    commit(m, K, isDeletion);
    for (o : 0 .. MEMBERS - 1) { WHEN(o != m && HAS(OWNERS_AT(m) | holders, o)) enqueue(m, o, K, now) END };
#ifdef CLIENT
    /* `AnswerAdoption`: the member that the client has asked merges the reply. */
#ifndef OMIT_ADOPTION
    WHEN(m != CLIENT && REACHES(m, CLIENT) && OWNS(CLIENT)) merge(CLIENT, K, now) END;
#endif
    CHECK(ownWrites, hadFault || !SERVES(CLIENT) || !IS_LIVE(HELD(CLIENT, K)) || HELD(CLIENT, K) == now);
#endif
    skip
}

/* ---- The steps ---- */

#define KNOWS_LEFT(m, w) ((w) == (m) || !REACHES(m, w) || !HAS(view[w], m))
#define AGREES(m, w) (!REACHES(m, w) || view[w] == view[m] && !member[w].isLeaving)
#define IS_FIRST_IN_REACH(m) (HAS(ACTIVE, m) && FIRST(OWNERS(view[m]) & REACHED(m)) == ONLY(m) && EVERY(AGREES, m))
#define STAYS(unused, m) (!HAS(running, m) || !member[m].isLeaving)
#define IS_STABLE (IS_AGREED && EVERY(STAYS, 0))
/* Two seconds pass. That matters only if the members will change again. */
#define HAS_REPLICATED(unused, m) EACH(HAS_SENT_CHANGES, m)
#define MAY_CALM(m) (member[m].hasJustPlaced && (joinsLeft || leavesLeft || crashesLeft) && IS_STABLE \
    && EVERY(HAS_DELIVERED, m) && EVERY(HAS_REPLICATED, 0))
#define IS_IDLE(unused, m) (!HAS(running, m) || EACH(HAS_DELIVERED, m) && !member[m].hasStandInNotice)
#define HAS_REPAIRED(a, b) (!SERVES(b) || !HAS_NEWS(a, b) && !BOX(a, b).missed)
#define IS_REPAIRED(unused, m) (!member[m].draining && (!SERVES(m) || EACH(HAS_REPAIRED, m)))
/* Only after a fault do the promises allow a wait for anti-entropy and for the cleanup. */
#define IS_AT_REST (IS_STABLE && EVERY(IS_IDLE, 0) && !batch.isUnderWay && (!hadFault || EVERY(IS_REPAIRED, 0)))
#ifndef OMIT_HORIZON
#define MAY_COLLECT(m) (IS_AT_REST && EVERY(IS_REPAIRED, 0))
#else
#define MAY_COLLECT(m) (HAS(ACTIVE, m) && EVERY(HAS_DELIVERED, m))
#endif

inline setUp() {
    for (i : 0 .. MEMBERS - 1) {
        member[i].table = view[i];
        member[i].confirmed = IS_PRIMARY(i);
        member[i].ownedRecently = OWNS(i)
    };
    skip
}

proctype keySteps(byte A; byte K) {
    do
    :: d_step { MAY_DECIDE(A) -> poll(A, 0); judgeDecision(A, K, !IS_PRIMARY(A)) }
    :: d_step { MAY_CHANGE && !REFUSES(A, K, 2) && MAY_DECIDE(A) -> poll(A, 1); change(A, 0) }
#ifdef DELETES
    :: d_step { MAY_CHANGE && MAY_DECIDE(A) -> poll(A, 1); change(A, 1) }
    /* `TombstoneGC` */
    :: d_step {
        HELD(A, K) && !IS_LIVE(HELD(A, K)) && MAY_COLLECT(A) ->
        printf("m%d collects the tombstone of key %d\n", A, K);
        HELD(A, K) = 0
    }
#endif
    :: d_step { IS_FIRST_IN_REACH(A) -> CHECK(service, MAY_DECIDE(A)) }
    :: d_step { evictionsLeft && HAS(ACTIVE, A) && HELD(A, K) -> evictionsLeft--; evict(A, K) }
    od
}

#define MAY_COMPARE(a, b) (REACHES(a, b) && !HAS_SLOT(a, b) && !IS_SENDING(a, b))
/* `Vetoes.awaitingDelivery`: until a third owner has the changes that a veto covers, it can pass the old values on. */
#ifndef OMIT_WAIT_FOR_EVICTED_CHANGES
#define IS_PAST_VETO(a, w, k) (!UNCONFIRMED(a, w, k) || UNCONFIRMED(a, w, k) > store[a].floor)
#else
#define IS_PAST_VETO(a, w, k) 1
#endif
#define HAS_REACHED(a, w) (!REACHES(a, w) \
    || IS_PAST_VETO(a, w, 0) && IS_PAST_VETO(a, w, 1) && (!BOX(a, w).missed || HAS_DELIVERED(a, w)))
/* The periodic check of anti-entropy, between two owners that agree on the placement. */
#define MAY_CHECK(a, b) (SERVES(a) && SERVES(b) && member[a].table == member[b].table && !MUST_COMPARE(a, b) \
    && (BOX(a, b).missed && EVERY(HAS_REACHED, a) || HAS_NEWS(a, b) && HAS_SENT_CHANGES(a, b)))

proctype pairSteps(byte A; byte B) {
    do
    :: d_step { (HAS_CHANGES(A, B) || HAS_SLOT(A, B)) && REACHES(A, B) && !IS_SENDING(A, B) -> compose(A, B); receive(B) }
    :: d_step {
        delaysLeft && (HAS_CHANGES(A, B) || HAS_SLOT(A, B)) && REACHES(A, B) && !batch.isUnderWay ->
        delaysLeft--; compose(A, B);
        printf("that batch is delayed\n");
        batch.from = A; batch.to = B; batch.table = senderTable; batch.entry[0] = entry[0]; batch.entry[1] = entry[1];
        batch.changes = changes; batch.stamp = stamp; batch.isUnderWay = 1
    }
    :: d_step {
        IS_SENDING(A, B) && HAS(ACTIVE, B) ->
        printf("the delayed batch reaches m%d\n", B);
        sender = A; senderTable = batch.table; entry[0] = batch.entry[0]; entry[1] = batch.entry[1];
        changes = batch.changes; stamp = batch.stamp;
        endDelay(); receive(B)
    }
    :: d_step {
        IS_SENDING(A, B) && (lossesLeft || !HAS(running, B)) ->
        printf("the delayed batch is lost\n");
        WHEN(HAS(running, B)) lossesLeft--; hadFault = 1 END;
        for (k : 0 .. KEYS - 1) {
            WHEN(HAS(view[A], B) && batch.entry[k])
                if
                :: HAS(batch.changes, k) -> enqueue(A, B, k, batch.entry[k])
                :: else -> BOX(A, B).repair = 1
                fi
            END
        }
        WHEN(HAS(view[A], B) && batch.stamp) BOX(A, B).handOver = 1 END;
        endDelay()
    }
    :: d_step {
        lossesLeft && HAS_CHANGES(A, B) ->
        printf("the outbox of m%d for m%d overflows\n", A, B);
        lossesLeft--; hadFault = 1;
        BOX(A, B).changed[0] = 0; BOX(A, B).changed[1] = 0; BOX(A, B).repair = 1;
#ifndef OMIT_MISSED_IN_OVERFLOW
        BOX(A, B).missed = 1
#endif
    }
    :: d_step { MUST_COMPARE(A, B) && MAY_COMPARE(A, B) -> compare(A, B); WHEN(HAS_SLOT(A, B)) compose(A, B); receive(B) END }
    :: d_step { delaysLeft && MUST_COMPARE(A, B) && MAY_COMPARE(A, B) -> delaysLeft--; compare(A, B) }
    :: d_step {
        MAY_CHECK(A, B) && MAY_COMPARE(A, B) ->
        compare(A, B);
        if
        :: BOX(A, B).lacking -> compose(A, B); receive(B)
        :: else -> BOX(A, B).missed = BOX(A, B).missed && !EVERY(HAS_REACHED, A)
        fi
    }
    od
}

/* The veto of a primary ends with its own departure. The product does not make that wait for an earlier leaver. */
#ifndef SLOW_RELAY
#define MAY_RESIGN EVERY(HAS_PASSED_ON, 0)
#else
#define MAY_RESIGN 1
#endif

proctype memberSteps(byte A) {
    do
    :: d_step {
        member[A].hasStandInNotice && HAS(ACTIVE, A) && isolated == 0 ->
        printf("m%d hears that it had a stand-in\n", A);
        member[A].hasStandInNotice = 0; member[A].confirmed = 0
    }
    :: d_step { MAY_CALM(A) -> member[A].hasJustPlaced = 0 }
    :: d_step { member[A].followsLeave && EVERY(HAS_PASSED_ON, 0) -> member[A].followsLeave = 0 }
    /* `Disposal`: it begins ten seconds after the last placement, when gossip has spread. */
    :: d_step {
        member[A].draining && IS_STABLE && EVERY(HAS_DELIVERED, A) ->
        printf("m%d offers its copy to the owners, and drops it\n", A);
        for (w : 0 .. MEMBERS - 1) { WHEN(HAS(OWNERS_AT(A), w)) compare(A, w); compose(A, w); receive(w) END; BOX(A, w).missed = 0 }
        HELD(A, 0) = 0; HELD(A, 1) = 0; store[A].floor = 0;
        member[A].draining = 0; member[A].ownedRecently = 0
    }
    /* `Departure` */
    :: d_step {
        HAS(leavesLeft & ACTIVE, A) ->
        printf("m%d begins to leave\n", A);
        leavesLeft = leavesLeft & ~ONLY(A); member[A].isLeaving = 1; place(A, view[A])
    }
    :: d_step {
        member[A].isLeaving && HAS(ACTIVE & announced, A) && EVERY(HAS_DELIVERED, A) && MAY_RESIGN ->
        printf("m%d resigns and announces its departure\n", A);
        member[A].confirmed = 0; announced = announced & ~ONLY(A)
    }
    :: d_step {
        HAS(ACTIVE, A) && IS_GONE(A) && HAS_PASSED_ON(0, A) && EVERY(KNOWS_LEFT, A) ->
        printf("m%d ends\n", A);
        running = running & ~ONLY(A); forget(A)
    }
    :: d_step { A == 0 && IS_AT_REST -> judgeRest() }
    od
}

#include "events.pml"
