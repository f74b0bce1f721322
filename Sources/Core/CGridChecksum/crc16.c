#include "CGridChecksum.h"

#if defined(__x86_64__)
#include <immintrin.h>

#define CRC_TARGET __attribute__((target("pclmul,ssse3")))

// The first `count` bytes of a block as a polynomial, in which the last of them has the lowest terms.
CRC_TARGET static inline __m128i polynomial(__m128i block, size_t count) {
    static const int8_t order[32] = {
        15, 14, 13, 12, 11, 10, 9,  8,  7,  6,  5,  4,  3,  2,  1,  0,
        -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1,
    };
    return _mm_shuffle_epi8(block, _mm_loadu_si128((const __m128i *)(order + 16 - count)));
}

// The remainder of `sum` times x^16 by the generator P.
CRC_TARGET static inline uint16_t reduced(__m128i sum) {
    // Adding multiples of P leaves 80 bits, then 64; the factor is x^64 modulo P.
    const __m128i fold = _mm_set_epi64x(0, 0xB861);
    sum = _mm_move_epi64(sum) ^ _mm_clmulepi64_si128(sum, fold, 0x01);
    sum ^= _mm_clmulepi64_si128(sum, fold, 0x01);
    // Barrett's reduction; the factors are P and x^80 / P, both without their leading term.
    const __m128i factors = _mm_set_epi64x(0x1021, 0x11303471A041B343);
    const __m128i quotient = sum ^ _mm_srli_si128(_mm_clmulepi64_si128(sum, factors, 0x00), 8);
    return (uint16_t)_mm_cvtsi128_si32(_mm_clmulepi64_si128(quotient, factors, 0x10));
}

CRC_TARGET uint32_t grid_crc16(const void *bytes, size_t count) {
    const uint8_t *const start = bytes;
    const __m128i brace = _mm_set1_epi8('{');
    __m128i sum, braces;
    // Zeros in front change nothing, so it is the first piece that may be short.
    if (count <= 16) {
        sum = _mm_unpacklo_epi64(polynomial(_mm_loadu_si64(start + count - 8), 8), polynomial(_mm_loadu_si64(start), count - 8));
        braces = _mm_cmpeq_epi8(sum, brace);
    } else {
        // x^192 and x^128 modulo P.
        const __m128i fold = _mm_set_epi64x(0x650B, 0xAEFC);
        size_t done = (count - 1) % 16 + 1;
        sum = polynomial(_mm_loadu_si128(bytes), done);
        braces = _mm_cmpeq_epi8(sum, brace);
        for (; done != count; done += 16) {
            const __m128i next = polynomial(_mm_loadu_si128((const __m128i *)(start + done)), 16);
            sum = next ^ _mm_clmulepi64_si128(sum, fold, 0x11) ^ _mm_clmulepi64_si128(sum, fold, 0x00);
            braces |= _mm_cmpeq_epi8(next, brace);
        }
    }
    return (uint32_t)_mm_movemask_epi8(braces) << 16 | reduced(sum);
}

#else

uint32_t grid_crc16(const void *bytes, size_t count) {
    (void)bytes;
    (void)count;
    __builtin_trap();
}

#endif
