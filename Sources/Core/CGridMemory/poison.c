#include "CGridMemory.h"

#include <string.h>

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#include <sanitizer/asan_interface.h>
#endif
#endif

#ifndef ASAN_POISON_MEMORY_REGION
#define ASAN_POISON_MEMORY_REGION(address, byte_count) ((void)(address), (void)(byte_count))
#define ASAN_UNPOISON_MEMORY_REGION(address, byte_count) ((void)(address), (void)(byte_count))
#endif

/// As a length or an offset, this is out of range; as a variable integer, it never ends.
enum { poison_byte = 0xDB };

void grid_poison(void *address, size_t byte_count) {
    ASAN_UNPOISON_MEMORY_REGION(address, byte_count);
    memset(address, poison_byte, byte_count);
    ASAN_POISON_MEMORY_REGION(address, byte_count);
}

void grid_unpoison(void *address, size_t byte_count) { ASAN_UNPOISON_MEMORY_REGION(address, byte_count); }
