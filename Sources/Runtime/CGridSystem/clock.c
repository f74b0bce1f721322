#include "CGridSystem.h"

#include <time.h>

int64_t cgrid_coarse_seconds(void) { return time(NULL); }
