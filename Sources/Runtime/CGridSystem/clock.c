#include "CGridSystem.h"

#include <time.h>

int64_t cgrid_coarse_seconds(void) { return time(NULL); }

static int64_t nanoseconds(clockid_t clock) {
    struct timespec now;
    (void)clock_gettime(clock, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

#ifdef __linux__
uint64_t cgrid_coarse_monotonic_nanoseconds(void) { return (uint64_t)nanoseconds(CLOCK_MONOTONIC_COARSE); }

int64_t cgrid_suspended_nanoseconds(void) {
    // In this order, a delay between the two readings cannot pass for a suspend.
    int64_t since_boot = nanoseconds(CLOCK_BOOTTIME);
    return since_boot - nanoseconds(CLOCK_MONOTONIC);
}
#else
// On Darwin, libuv reads this clock, which goes on during sleep.
uint64_t cgrid_coarse_monotonic_nanoseconds(void) { return (uint64_t)nanoseconds(CLOCK_MONOTONIC_RAW); }

int64_t cgrid_suspended_nanoseconds(void) { return 0; }
#endif
