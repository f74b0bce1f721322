#include "CGridSystem.h"

#include <stdlib.h>

#ifdef __GLIBC__
#include <malloc.h>
#endif

void cgrid_heap_trim(void) {
#ifdef __GLIBC__
    (void)malloc_trim(0);
#endif
}

void cgrid_heap_limit_retention(int bytes) {
#ifdef __GLIBC__
    (void)mallopt(M_MMAP_THRESHOLD, bytes / 2);
    (void)mallopt(M_TRIM_THRESHOLD, bytes);
#else
    (void)bytes;
#endif
}
