#include "CGridSystem.h"

#include <sys/time.h>
#include <time.h>

uint64_t cgrid_wall_milliseconds(void) {
    struct timeval now;
    (void)gettimeofday(&now, NULL);
    return now.tv_sec < 0 ? 0 : (uint64_t)now.tv_sec * 1000 + (uint32_t)now.tv_usec / 1000;
}

int64_t cgrid_coarse_seconds(void) { return time(NULL); }
