#include "CGridChecksum.h"

#include <string.h>

// One function for each instruction set: a step over eight bytes, and one over a single byte.
#if defined(__x86_64__)
#include <nmmintrin.h>
#define CRC_TARGET __attribute__((target("sse4.2")))
#define CRC_EIGHT_BYTES(remainder, word) (uint32_t)_mm_crc32_u64(remainder, word)
#define CRC_BYTE(remainder, byte) _mm_crc32_u8(remainder, byte)

bool grid_crc32c_is_accelerated(void) { return __builtin_cpu_supports("sse4.2"); }

#elif defined(__aarch64__) && (defined(__ARM_FEATURE_CRC32) || defined(__linux__))
#define CRC_TARGET __attribute__((target("crc")))
#define CRC_EIGHT_BYTES(remainder, word) __builtin_arm_crc32cd(remainder, word)
#define CRC_BYTE(remainder, byte) __builtin_arm_crc32cb(remainder, byte)

#ifdef __ARM_FEATURE_CRC32
bool grid_crc32c_is_accelerated(void) { return true; }
#else
#include <sys/auxv.h>

// The instructions are optional in ARMv8.0, which is the default target on Linux.
bool grid_crc32c_is_accelerated(void) { return (getauxval(AT_HWCAP) & HWCAP_CRC32) != 0; }
#endif

#else

bool grid_crc32c_is_accelerated(void) { return false; }

#endif

#ifdef CRC_TARGET
CRC_TARGET
uint32_t grid_crc32c(uint32_t remainder, const void *bytes, size_t count) {
    const uint8_t *next = bytes;
    for (; count >= 8; count -= 8, next += 8) {
        uint64_t word;
        memcpy(&word, next, 8);
        remainder = CRC_EIGHT_BYTES(remainder, word);
    }
    for (; count > 0; count -= 1, next += 1) remainder = CRC_BYTE(remainder, *next);
    return remainder;
}
#else
uint32_t grid_crc32c(uint32_t remainder, const void *bytes, size_t count) {
    (void)bytes;
    (void)count;
    return remainder;
}
#endif
