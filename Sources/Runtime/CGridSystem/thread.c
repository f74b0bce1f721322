#ifdef __linux__
#define _GNU_SOURCE
#endif

#include "CGridSystem.h"

#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <string.h>
#include <unistd.h>

#ifdef __linux__
#include <sched.h>
#include <sys/syscall.h>

#ifndef SCHED_FLAG_RESET_ON_FORK
#define SCHED_FLAG_RESET_ON_FORK 1
#endif
#endif

uintptr_t cgrid_thread_identity(void) {
    static _Thread_local char identity;
    return (uintptr_t)&identity;
}

int cgrid_thread_core_count(void) {
#ifdef __linux__
    cpu_set_t allowed;
    if (sched_getaffinity(0, sizeof allowed, &allowed) == 0) return CPU_COUNT(&allowed);
#endif
    const long count = sysconf(_SC_NPROCESSORS_ONLN);
    return count > 0 ? (int)count : 1;
}

void cgrid_thread_set_name(const char *name) {
    // Linux refuses longer names instead of cutting them.
    char kept[16];
    strncpy(kept, name, sizeof kept - 1);
    kept[sizeof kept - 1] = '\0';
#if defined(__linux__)
    (void)pthread_setname_np(pthread_self(), kept);
#elif defined(__APPLE__)
    (void)pthread_setname_np(kept);
#endif
}

#ifdef SYS_sched_setattr
// As the kernel has it (sched_setattr(2)); not every C library does.
struct attributes {
    uint32_t size, policy;
    uint64_t flags;
    int32_t nice;
    uint32_t priority;
    uint64_t runtime, deadline, period;
};

// What the thread was before it was to run promptly.
static _Thread_local struct attributes usual;

// Whether the thread goes before others when it wants to.
static _Thread_local int is_preferred;

// Threads that this one makes do not inherit it.
static int set_nice(int32_t nice) {
    struct attributes wanted = usual;
    wanted.nice = nice;
    wanted.flags |= SCHED_FLAG_RESET_ON_FORK;
    return !syscall(SYS_sched_setattr, 0, &wanted, 0);
}
#endif

void cgrid_thread_run_promptly(void) {
#ifdef SYS_sched_setattr
    if (syscall(SYS_sched_getattr, 0, &usual, sizeof usual, 0) || usual.policy != SCHED_OTHER) return;
    // Nanoseconds: the shortest turn that there is.
    usual.runtime = 100000;
    (void)syscall(SYS_sched_setattr, 0, &usual, 0);
    is_preferred = set_nice(-20);
#endif
}

void cgrid_thread_stand_back(int is_standing_back) {
#ifdef SYS_sched_setattr
    if (is_preferred) (void)set_nice(is_standing_back ? usual.nice : -20);
#else
    (void)is_standing_back;
#endif
}

void cgrid_thread_block_broken_pipe_signal(void) {
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGPIPE);
    (void)pthread_sigmask(SIG_BLOCK, &signals, NULL);
}
