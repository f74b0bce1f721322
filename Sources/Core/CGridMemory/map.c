#define _GNU_SOURCE
#include "CGridMemory.h"

#include <sys/mman.h>
#include <unistd.h>

#ifndef MAP_NORESERVE
#define MAP_NORESERVE 0
#endif

static void *map(size_t byte_count, int protection) {
    void *address = mmap(NULL, byte_count, protection, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (address == MAP_FAILED) return NULL;
#if defined(MADV_NOHUGEPAGE)
    // The kernel would fill the holes of `grid_give_back` again, in order to make huge pages.
    madvise(address, byte_count, MADV_NOHUGEPAGE);
#endif
    return address;
}

void *grid_map(size_t byte_count) { return map(byte_count, PROT_READ | PROT_WRITE); }

void *grid_reserve(size_t byte_count) { return map(byte_count, PROT_NONE); }

bool grid_commit(void *address, size_t byte_count) {
    const uintptr_t start = (uintptr_t)address & ~(grid_page_byte_count() - 1);
    return mprotect((void *)start, (uintptr_t)address + byte_count - start, PROT_READ | PROT_WRITE) == 0;
}

void grid_unmap(void *address, size_t byte_count) {
    // The sanitizer would keep the poison for the next mapping at this address.
    grid_unpoison(address, byte_count);
    munmap(address, byte_count);
}

size_t grid_page_byte_count(void) { return (size_t)sysconf(_SC_PAGESIZE); }

void grid_give_back(void *address, size_t byte_count) {
    const uintptr_t mask = grid_page_byte_count() - 1;
    const uintptr_t start = ((uintptr_t)address + mask) & ~mask, end = ((uintptr_t)address + byte_count) & ~mask;
    if (start >= end) return;
#if defined(__linux__)
    madvise((void *)start, end - start, MADV_DONTNEED);
#else
    // Elsewhere the other advice does not free anything.
    madvise((void *)start, end - start, MADV_FREE);
#endif
}
