/*
 * The stores, the members and the promises that both protocols share.
 *
 * There is one slot with two keys. A member with a lower number comes earlier on the ring, so the owners are the first
 * REPLICAS members of a view. Sets of members are bit masks. Each d_step is atomic, and Spin tries every order of them.
 */

#define KEYS 2

#define ALL ((1 << MEMBERS) - 1)
#define ONLY(m) (1 << (m))
#define HAS(set, m) (((set) >> (m)) & 1)
#define FIRST(set) ((set) & -(set))
#define REST(set) ((set) & ((set) - 1))
#define MAX(x, y) ((x) > (y) -> (x) : (y))
#define MIN(x, y) ((x) < (y) -> (x) : (y))
#define WHEN(condition) if :: condition ->
#define END :: else fi

#if REPLICAS == 2
#define OWNERS(set) ((set) & ~REST(REST(set)))
#else
#define OWNERS(set) ((set) & ~REST(REST(REST(set))))
#endif

/* TEST(x, m) holds for every member m. The second form can be used within a test of the first. */
#if MEMBERS == 3
#define EVERY(TEST, x) (TEST(x, 0) && TEST(x, 1) && TEST(x, 2))
#define EACH(TEST, x) (TEST(x, 0) && TEST(x, 1) && TEST(x, 2))
#else
#define EVERY(TEST, x) (TEST(x, 0) && TEST(x, 1) && TEST(x, 2) && TEST(x, 3))
#define EACH(TEST, x) (TEST(x, 0) && TEST(x, 1) && TEST(x, 2) && TEST(x, 3))
#endif

/* ---- Stores ---- */

/* An entry is its version: 0 for none, even for a change, and odd for the tombstone just below a change. */
typedef Store {
    byte entry[KEYS];
    byte floor  /* the eviction stamp: the newest version that was evicted */
}
Store store[MEMBERS];
byte now = 2 * KEYS;  /* the latest version; the first ones belong to the initial values */
byte deletions;       /* which changes are deletions */

#define HELD(m, k) store[m].entry[k]
#define IS_LIVE(e) ((e) != 0 && (e) % 2 == 0 && !HAS(deletions, (e) / 2))
#define IS_EMPTY(m) (HELD(m, 0) == 0 && HELD(m, 1) == 0)
/* A member in FULL runs with `noeviction`, and has no room for a value of one of the two keys. */
#define REFUSES(m, k, e) (HAS(FULL, m) && (k) == (m) % KEYS && IS_LIVE(e))

/* ---- Members and the network ---- */

byte announced = ALL & ~JOINS;  /* the members according to gossip */
byte running = ALL & ~JOINS;
byte paused, isolated;          /* at most one member each */
byte accused;                   /* declared dead by somebody, and not yet aware of it */
byte view[MEMBERS];             /* the members that each one knows to be alive */
byte joinsLeft = JOINS, leavesLeft = LEAVES, crashesLeft = CRASHES, pausesLeft = PAUSES, isolationsLeft = ISOLATES;
byte evictionsLeft = EVICTIONS, delaysLeft = DELAYS, lossesLeft = LOSSES;

#define ACTIVE (running & ~paused)
#define REACHED(m) (ACTIVE & (HAS(isolated, m) -> isolated : ~isolated))
#define REACHES(a, b) (HAS(ACTIVE, a) && HAS(REACHED(a), b))
#define MAY_CHANGE (now < 2 * (KEYS + CHANGES))
#define HAS_VIEW(members, m) (!HAS(running, m) || view[m] == (members))
#define IS_AGREED (paused == 0 && isolated == 0 && accused == 0 && EVERY(HAS_VIEW, running) && (announced & running) == running)

/* ---- The history; no protocol reads it ---- */

byte latest[KEYS];    /* the version of the last change */
byte evictedThrough;  /* the newest version that any member has evicted */
byte warned;          /* the members that have noticed a fault */
bit hadFault, hadCrash;

/* ---- Properties; README.md relates them to the consistency model ---- */

hidden byte conditional, existence, presence, olderValue, ownWrites, convergence, newestCopy, service;
hidden byte i, j, found, decider;
#define CHECK(property, condition) property = (condition); assert(property)

inline setUpCluster() {
    for (j : 0 .. KEYS - 1) { latest[j] = 2 * j + 2 }
    for (i : 0 .. MEMBERS - 1) {
        WHEN(HAS(OWNERS(announced), i)) printf("m%d owns the slot, with version 2 of key 0 and version 4 of key 1\n", i) END
    }
    for (i : 0 .. MEMBERS - 1) {
        view[i] = (HAS(announced, i) -> announced : 0);
        for (j : 0 .. KEYS - 1) {
            HELD(i, j) = (HAS(OWNERS(announced), i) && !REFUSES(i, j, latest[j]) -> latest[j] : 0)
        }
    }
}

inline evict(m, k) {
    printf("m%d evicts version %d of key %d\n", m, HELD(m, k), k);
    evictedThrough = MAX(evictedThrough, HELD(m, k));
    store[m].floor = MAX(store[m].floor, HELD(m, k));
    HELD(m, k) = 0
}

inline commit(m, k, isDeletion) {
    now = now + 2;
    deletions = deletions | isDeletion << (now / 2);
    HELD(m, k) = now;
    latest[k] = now;
    if
    :: isDeletion -> printf("m%d deletes key %d with version %d\n", m, k, now)
    :: else -> printf("m%d writes key %d with version %d\n", m, k, now)
    fi
}

/* A protocol defines SERVES(m): whether member m answers reads from its own store. */
#define LACKS_LATEST(k, m) (!HAS(running, m) || HELD(m, k) != latest[k])
#define SERVES_OTHER(k, m) (!SERVES(m) || !HAS(OWNERS(view[decider]), m) || HELD(m, k) != latest[k])
#define SERVES_NO_NEWER(k, m) (!HAS(REACHED(decider) & view[decider], m) || !SERVES(m) || HELD(m, k) <= found)
#define IS_LOST(k) ((hadCrash || FULL != 0) && EVERY(LACKS_LATEST, k))

/* Member m decides a conditional change of key k on the version `found`. */
inline judgeDecision(m, k, standsIn) {
    decider = m;
    printf("m%d decides on key %d and finds version %d; the last change is %d\n", m, k, found, latest[k]);
    if
    :: !hadFault && IS_LIVE(found) -> CHECK(conditional, found == latest[k])
    :: !hadFault && !IS_LIVE(found) && IS_LIVE(latest[k]) ->
        CHECK(presence, latest[k] <= evictedThrough || IS_LOST(k));
        CHECK(existence, EVERY(SERVES_OTHER, k))
    :: hadFault && IS_LIVE(found) && (standsIn || HAS(warned, m) && IS_AGREED) ->
        CHECK(newestCopy, EVERY(SERVES_NO_NEWER, k) || hadCrash && latest[k] <= evictedThrough)
    :: else
    fi
}

/* All members agree on the placement, and nothing is under way. */
inline judgeRest() {
    for (i : 0 .. MEMBERS - 1) {
        for (j : 0 .. KEYS - 1) {
            if
            :: SERVES(i) && IS_LIVE(HELD(i, j)) ->
                WHEN(HELD(i, j) != latest[j])
                    printf("at rest, m%d serves version %d of key %d; the last change is %d\n", i, HELD(i, j), j, latest[j])
                END;
                CHECK(olderValue, HELD(i, j) == latest[j] || IS_LOST(j))
            :: SERVES(i) && !IS_LIVE(HELD(i, j)) && IS_LIVE(latest[j]) ->
                CHECK(convergence, latest[j] <= evictedThrough || HAS(FULL, i) || IS_LOST(j))
            :: else
            fi
        }
    };
    skip
}
