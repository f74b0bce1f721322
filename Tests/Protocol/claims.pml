/*
 * A protocol without questions about single keys, which GridCache does not use: README.md says why.
 *
 * One member at a time leads the slot, and decides from its own copy alone. Its evictions flow to the other copies, so its miss
 * is final. Each copy carries `applied`, up to which it has missed no change, beside its eviction stamp.
 *
 * The model favours this design wherever it can. A member takes the lead in one atomic step, in which it seals all members that it
 * reaches, learns exactly what they hold, and has them drop what the rule forbids. Any member may do so if its copy is complete,
 * whatever the placement says. Only entries take time to travel. So the counterexamples hold for every protocol in which one copy
 * decides for a whole slot.
 */

#define SERVES(m) (HAS(running, m) && HAS(OWNERS(view[m]), m))
#include "cluster.pml"

byte leaders;
byte following;  /* the members that are sent the changes of a leader */
byte leaderOf[MEMBERS];
byte applied[MEMBERS];
byte fork = 255;        /* from the histories of terms: where two leaders have diverged */
byte waiting[MEMBERS];  /* for each member, the keys that its leader has changed or evicted since the last batch */

hidden byte k, o, w, floor;

#define FOLLOWS(m, leader) ((m) != (leader) && HAS(following, m) && leaderOf[m] == (leader))
/* The rule: a value that only m holds survives a meeting with a copy that has this eviction stamp. */
#ifndef OMIT_RULE
#define SURVIVES(m, k, stamp) (MAX(HELD(m, k), MIN(applied[m], fork)) > (stamp))
#else
#define SURVIVES(m, k, stamp) 1
#endif
/* An entry of w that m needs. What m may have evicted, it can have w drop instead. */
#define NEEDS(m, w, k) (HELD(w, k) > HELD(m, k) && (HELD(m, k) || HELD(w, k) > store[m].floor))
#define NEEDS_NOTHING(m, w) (!REACHES(m, w) || !NEEDS(m, w, 0) && !NEEDS(m, w, 1))
#define IS_COMPLETE(m) (HAS(ACTIVE, m) && EACH(NEEDS_NOTHING, m))
#define CANNOT_LEAD(unused, m) (!IS_COMPLETE(m))
#define OBEYS(m, w) (!REACHES(m, w) || HAS(following, w) && leaderOf[w] == (m))
#define IS_SOLE_LEADER(m) (HAS(leaders & ACTIVE, m) && EACH(OBEYS, m))
#define IS_UNLED(m) (!HAS(REACHED(m), leaderOf[m]) || !IS_SOLE_LEADER(leaderOf[m]))

inline setUp() {
    leaders = FIRST(announced);
    following = announced;
    for (i : 0 .. MEMBERS - 1) {
        applied[i] = (HAS(OWNERS(announced), i) -> now + 1 : 0);
        waiting[i] = (HAS(announced & ~OWNERS(announced), i) -> 3 : 0);
        for (j : 0 .. MEMBERS - 1) { WHEN(HAS(leaders, j)) leaderOf[i] = j END }
    };
    skip
}

#define IS_GONE(m) (!HAS(announced, m))
inline place(m, members) { view[m] = members }
inline distrust(m) { leaders = leaders & ~ONLY(m) }
inline resume(m) { leaders = leaders & ~ONLY(m) }

inline forget(m) {
    HELD(m, 0) = 0; HELD(m, 1) = 0; store[m].floor = 0; view[m] = 0;
    leaders = leaders & ~ONLY(m); following = following & ~ONLY(m);
    leaderOf[m] = 0; applied[m] = 0; waiting[m] = 0
}

inline tellFollowers(m, key) {
    for (o : 0 .. MEMBERS - 1) { WHEN(FOLLOWS(o, m)) waiting[o] = waiting[o] | ONLY(key) END };
    skip
}

/* `Claim` and `Sealed`, for all members in reach at once. */
inline claim(m) {
    printf("m%d claims the slot\n", m);
    for (k : 0 .. KEYS - 1) {
        floor = 0;
        for (w : 0 .. MEMBERS - 1) { WHEN(REACHES(m, w) && !HELD(w, k)) floor = MAX(floor, store[w].floor) END }
        WHEN(HELD(m, k) && !SURVIVES(m, k, floor)) evict(m, k) END;
        for (w : 0 .. MEMBERS - 1) {
            WHEN(REACHES(m, w) && !HELD(m, k) && HELD(w, k) && HELD(w, k) <= store[m].floor) evict(w, k) END
        }
    }
    for (w : 0 .. MEMBERS - 1) {
        if
        :: REACHES(m, w) ->
            store[m].floor = MAX(store[m].floor, store[w].floor);
            leaders = leaders & ~ONLY(w); following = following | ONLY(w); leaderOf[w] = m;
            applied[w] = MIN(applied[w], fork);
            waiting[w] = (HELD(m, 0) > HELD(w, 0)) | (HELD(m, 1) > HELD(w, 1)) << 1
        :: else -> following = following & ~(HAS(REACHED(m), leaderOf[w]) << w)
        fi
    }
#ifndef OMIT_FORK
    fork = (REACHED(m) == running -> 255 : MIN(fork, applied[m]));
#endif
    leaders = leaders | ONLY(m);
    applied[m] = now + 1
}

#define HAS_KEY(m, w) (!FOLLOWS(w, m) || !REACHES(m, w) || !HAS(waiting[w], K))
/* A miss is final once the followers have heard of the eviction, which takes one round trip. */
#define MAY_DECIDE(m) (IS_SOLE_LEADER(m) && (HELD(m, K) || EVERY(HAS_KEY, m)))

proctype keySteps(byte A; byte K) {
    do
    :: d_step { MAY_DECIDE(A) -> found = HELD(A, K); judgeDecision(A, K, 0) }
    :: d_step {
        MAY_CHANGE && !REFUSES(A, K, 2) && MAY_DECIDE(A) ->
        commit(A, K, 0); applied[A] = now + 1; tellFollowers(A, K)
    }
    :: d_step {
        evictionsLeft && HAS(ACTIVE, A) && HELD(A, K) ->
        evictionsLeft--; evict(A, K);
#ifndef OMIT_EVICTION_NOTICES
        WHEN(HAS(leaders, A)) tellFollowers(A, K) END
#endif
    }
    od
}

proctype pairSteps(byte A; byte B) {
    do
    /* A batch holds everything that waits, so a follower's copy is always one that its leader has had. */
    :: d_step {
        HAS(leaders, A) && FOLLOWS(B, A) && waiting[B] && REACHES(A, B) ->
        printf("m%d sends its changes to m%d\n", A, B);
        for (k : 0 .. KEYS - 1) {
            WHEN(HAS(waiting[B], k))
                WHEN(HELD(B, k) && !HELD(A, k)) evict(B, k) END;
                HELD(B, k) = (REFUSES(B, k, HELD(A, k)) -> 0 : HELD(A, k))
            END
        }
        store[B].floor = MAX(store[B].floor, store[A].floor);
        waiting[B] = 0; applied[B] = applied[A]
    }
    /* Set reconciliation, while nobody leads all members in reach. */
    :: d_step {
        !NEEDS_NOTHING(A, B) && IS_UNLED(A) ->
        printf("m%d fetches what it lacks from m%d\n", A, B);
        for (k : 0 .. KEYS - 1) {
            WHEN(NEEDS(A, B, k) && !REFUSES(A, k, HELD(B, k))) HELD(A, k) = HELD(B, k); applied[A] = MIN(applied[A], applied[B]) END
        };
        skip
    }
    od
}

#define HAS_CAUGHT_UP(unused, m) (!HAS(running, m) || !waiting[m])
#define HAS_HANDED_OVER(m, w) ((w) == (m) || !FOLLOWS(w, m) || !waiting[w])
#define NOBODY_LEADS(unused, m) (!IS_SOLE_LEADER(m))

proctype memberSteps(byte A) {
    do
    :: d_step { IS_COMPLETE(A) && !IS_SOLE_LEADER(A) && (IS_UNLED(A) || FIRST(view[A]) == ONLY(A)) -> claim(A) }
    :: d_step {
        HAS(leavesLeft & ACTIVE, A) && EVERY(HAS_HANDED_OVER, A) && !EVERY(NOBODY_LEADS, 0) ->
        printf("m%d has handed over, and leaves\n", A);
        leavesLeft = leavesLeft & ~ONLY(A); announced = announced & ~ONLY(A); running = running & ~ONLY(A);
        forget(A)
    }
#ifdef NEVER_WAITS
    /* No copy is complete, and a change cannot wait for entries to travel. */
    :: d_step {
        IS_AGREED && FIRST(running) == ONLY(A) && IS_UNLED(A) && EVERY(CANNOT_LEAD, 0) -> claim(A)
    }
#else
    :: d_step { A == 0 && IS_AGREED && !EVERY(NOBODY_LEADS, 0) && EVERY(HAS_CAUGHT_UP, 0) -> judgeRest() }
#endif
#ifdef MUST_SERVE
    :: d_step { A == 0 && IS_AGREED -> CHECK(service, !EVERY(NOBODY_LEADS, 0) || !EVERY(CANNOT_LEAD, 0)) }
#endif
    od
}

#include "events.pml"
