/*
 * Joins, gossip and faults. A protocol includes this file last, and defines:
 *
 *     IS_GONE(m)         whether others can learn that member m has left
 *     setUp()            the initial state
 *     place(m, members)  member m adopts a view
 *     distrust(m)        member m learns that it was declared dead
 *     resume(m)          member m notices that it was paused
 *     forget(m)          member m has ended
 *     keySteps, pairSteps and memberSteps: its processes
 */

proctype gossip(byte A; byte B) {
    do
    :: d_step {
        REACHES(A, B) && HAS(announced, B) && !HAS(accused, B) && !HAS(view[A], B) ->
        printf("m%d learns that m%d is a member\n", A, B);
        /* To save states, the member that was cut off learns of all others at once. */
        i = (HAS(ISOLATES, A) -> announced & ACTIVE & ~accused : ONLY(B));
        place(A, view[A] | i)
    }
    :: d_step {
        HAS(ACTIVE, A) && HAS(view[A], B) && IS_GONE(B) ->
        printf("m%d learns that m%d has left\n", A, B);
        place(A, view[A] & ~ONLY(B))
    }
    :: d_step {
        HAS(ACTIVE, A) && HAS(view[A] & announced, B) && !HAS(REACHED(A), B) ->
        printf("m%d declares those dead that it does not reach\n", A);
        accused = accused | view[A] & running & ~REACHED(A);
        warned = warned | (HAS(running, B) -> 0 : ONLY(A));
        i = REACHED(A);
        place(A, view[A] & i)
    }
    od
}

proctype fate(byte A) {
    do
    :: d_step {
        HAS(accused & ACTIVE, A) && isolated == 0 ->
        printf("m%d refutes its death\n", A);
        accused = accused & ~ONLY(A);
        warned = warned | ONLY(A);
        distrust(A)
    }
    :: d_step {
        HAS(joinsLeft, A) ->
        printf("m%d joins\n", A);
        joinsLeft = joinsLeft & ~ONLY(A);
        running = running | ONLY(A);
        announced = announced | ONLY(A);
        place(A, announced & running)
    }
    :: d_step {
        HAS(crashesLeft & ACTIVE, A) ->
        printf("m%d crashes\n", A);
        crashesLeft = 0; hadFault = 1; hadCrash = 1;
        running = running & ~ONLY(A);
        accused = accused & running;
        forget(A)
    }
    :: d_step {
        HAS(pausesLeft & ACTIVE, A) ->
        printf("m%d pauses\n", A);
        pausesLeft = 0; hadFault = 1; paused = ONLY(A)
    }
    :: d_step {
        HAS(paused, A) ->
        printf("m%d resumes\n", A);
        paused = 0;
        warned = warned | ONLY(A);
        resume(A)
    }
    :: d_step {
        HAS(isolationsLeft & running, A) ->
        printf("a partition cuts m%d off\n", A);
        isolationsLeft = 0; hadFault = 1; isolated = ONLY(A)
    }
    :: d_step { HAS(isolated, A) -> printf("the partition heals\n"); isolated = 0 }
    od
}

init {
    byte a, b;
    atomic {
        d_step { setUpCluster(); setUp() }
        for (a : 0 .. MEMBERS - 1) {
            run fate(a);
            run memberSteps(a);
            for (b : KEYS - USED_KEYS .. KEYS - 1) { run keySteps(a, b) }
            for (b : 0 .. MEMBERS - 1) { WHEN(a != b) run gossip(a, b); run pairSteps(a, b) END }
        }
    }
}
