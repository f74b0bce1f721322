#include "CGridCRC64.h"

#include <pthread.h>

// The polynomial 0xAD93D23594C935A9 with its bits reflected.
static const uint64_t polynomial = 0x95AC9329AC4BC9B5;

// Row n holds the remainder of each byte that n zero bytes follow, so that eight bytes take one step.
static uint64_t tables[8][256];

static void fill_tables(void) {
    for (unsigned byte = 0; byte < 256; byte++) {
        uint64_t remainder = byte;
        for (int row = 0; row < 8; row++) {
            for (int bit = 0; bit < 8; bit++) remainder = remainder >> 1 ^ (remainder & 1 ? polynomial : 0);
            tables[row][byte] = remainder;
        }
    }
}

uint64_t grid_crc64(uint64_t remainder, const uint8_t *bytes, size_t count) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, fill_tables);
    for (; count >= 8; bytes += 8, count -= 8) {
        uint64_t next = 0;
        for (int index = 0; index < 8; index++) {
            next ^= tables[7 - index][(remainder >> 8 * index ^ bytes[index]) & 0xFF];
        }
        remainder = next;
    }
    for (; count > 0; bytes++, count--) remainder = remainder >> 8 ^ tables[0][(remainder ^ *bytes) & 0xFF];
    return remainder;
}
