#ifndef CGRIDCHECKSUM_H
#define CGRIDCHECKSUM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// Whether the processor has instructions for CRC-32C, and this library was built to use them.
bool grid_crc32c_is_accelerated(void);

/// What `count` more bytes make of the remainder of a CRC-32C, by instructions of the processor.
///
/// It may be called only where `grid_crc32c_is_accelerated` says so.
uint32_t grid_crc32c(uint32_t remainder, const void *bytes, size_t count);

/// Whether the processor multiplies without carries, and this library was built to use that.
static inline bool grid_crc16_is_accelerated(void) {
#if defined(__x86_64__)
    return __builtin_cpu_supports("pclmul") & __builtin_cpu_supports("ssse3");
#else
    return false;
#endif
}

/// The CRC-16/XMODEM of eight bytes or more; the bits above it are zero unless there is a `{` among the bytes.
///
/// It may be called only where `grid_crc16_is_accelerated` says so.
///
/// Source: Gopal and others, "Fast CRC Computation for Generic Polynomials Using PCLMULQDQ Instruction" (Intel, 2009).
uint32_t grid_crc16(const void *bytes, size_t count);

#endif
