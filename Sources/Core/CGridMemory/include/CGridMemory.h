#ifndef CGRIDMEMORY_H
#define CGRIDMEMORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// Asks the processor to fetch the memory at `address`, and waits for nothing.
///
/// Swift has no way to say this. Nothing is read that could fail or race, whatever the address.
static inline void grid_prefetch(const void *address) { __builtin_prefetch(address); }

/// A bit for each of sixteen bytes, those of `low` first, that equals `byte` in the bits of `mask`.
///
/// Swift's vectors have no way to make bits of a comparison in one step.
static inline uint32_t grid_equal_bytes(uint64_t low, uint64_t high, uint8_t byte, uint8_t mask) {
#if defined(__SSE2__)
    typedef char bytes __attribute__((vector_size(16)));
    typedef uint64_t words __attribute__((vector_size(16)));
    const words found = {low, high};
    return (uint32_t)__builtin_ia32_pmovmskb128((bytes)(((bytes)found & (char)mask) == (char)(byte & mask)));
#else
    // The highest bit of every byte that is equal, exactly; then these bits are brought together. Source: Warren,
    // "Hacker's Delight", section 6-1.
    uint32_t bits = 0;
    const uint64_t ones = 0x0101010101010101, rest = 0x7F * ones, words[] = {low, high};
    for (int index = 0; index < 2; index++) {
        const uint64_t difference = (words[index] ^ ones * byte) & ones * mask;
        const uint64_t equal = ~(((difference & rest) + rest) | difference | rest);
        bits |= (uint32_t)((equal >> 7) * 0x0102040810204080 >> 56) << index * 8;
    }
    return bits;
#endif
}

/// Whether two stretches of `count` bytes are equal.
///
/// Most keys are covered by two pieces that may overlap; the C library would take longer to be called than to compare them.
static inline __attribute__((always_inline)) bool grid_same_bytes(const void *left, const void *right, size_t count) {
    const char *const first = left, *const second = right;
    if (count - 8 <= 8) return !__builtin_memcmp(first, second, 8) && !__builtin_memcmp(first + count - 8, second + count - 8, 8);
    if (count - 16 <= 16) {
        return !__builtin_memcmp(first, second, 16) && !__builtin_memcmp(first + count - 16, second + count - 16, 16);
    }
    return count == 0 || !__builtin_memcmp(first, second, count);
}

/// Copies a key to another place; most keys, as above, in two pieces and without the C library.
static inline __attribute__((always_inline)) void grid_copy_key(void *target, const void *source, size_t count) {
    char *const to = target;
    const char *const from = source;
    if (count - 8 <= 8) {
        __builtin_memcpy(to, from, 8);
        __builtin_memcpy(to + count - 8, from + count - 8, 8);
    } else if (count - 16 <= 16) {
        __builtin_memcpy(to, from, 16);
        __builtin_memcpy(to + count - 16, from + count - 16, 16);
    } else if (count != 0) {
        __builtin_memcpy(to, from, count);
    }
}

/// How many threads can have a number at a time.
enum { grid_thread_number_count = 64 };

/// The number of the running thread, or `grid_thread_number_count` while it has none.
extern _Thread_local uint32_t grid_own_thread_number __attribute__((tls_model("initial-exec")));

/// Gives the running thread the lowest free number until it ends, if there is one.
uint32_t grid_take_thread_number(void);

/// The number of the running thread if it has one already, or else `grid_thread_number_count`.
static inline uint32_t grid_known_thread_number(void) { return grid_own_thread_number; }

/// A number that no other running thread has, or `grid_thread_number_count` when too many threads have one.
///
/// Swift cannot declare variables of a thread.
static inline uint32_t grid_thread_number(void) {
    const uint32_t number = grid_own_thread_number;
    return number < grid_thread_number_count ? number : grid_take_thread_number();
}

/// Lets the system run another thread.
void grid_yield(void);

/// Keeps the compiler from moving later reads before earlier writes; the processor may still do so.
static inline void grid_fence_compiler(void) { __atomic_signal_fence(__ATOMIC_SEQ_CST); }

/// Prepares ``grid_fence_all_threads``; returns whether the system has it.
bool grid_can_fence_all_threads(void);

/// Makes the processors of all threads of the process carry out what comes before this call, or before their own
/// ``grid_fence_compiler``, before anything that comes after it; returns whether that was done.
bool grid_fence_all_threads(void);

/// Takes address space from the system, which takes memory when it is written to; returns `NULL` when there is none.
///
/// Only the runtime and C code may speak with the system.
void *grid_map(size_t byte_count);

/// Like ``grid_map``, but nothing can be accessed, or counts as committed memory, before ``grid_commit``.
void *grid_reserve(size_t byte_count);

/// Makes all pages that a stretch of ``grid_reserve`` touches accessible; returns whether the system allows that.
bool grid_commit(void *address, size_t byte_count);

/// Gives address space from ``grid_map`` or ``grid_reserve`` back.
void grid_unmap(void *address, size_t byte_count);

/// The size of the system's pages.
size_t grid_page_byte_count(void);

/// Lets the system have the memory of all whole pages in a stretch of ``grid_map``; their content is lost, the addresses stay.
void grid_give_back(void *address, size_t byte_count);

/// Overwrites memory that must not be used any more; the address sanitizer then reports every access to it.
///
/// Swift cannot tell whether it is compiled with the sanitizer.
void grid_poison(void *address, size_t byte_count);

/// Lets memory be used again after ``grid_poison``.
void grid_unpoison(void *address, size_t byte_count);

#endif
