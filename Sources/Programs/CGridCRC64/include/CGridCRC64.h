#ifndef CGRIDCRC64_H
#define CGRIDCRC64_H

#include <stddef.h>
#include <stdint.h>

/// What `count` more bytes make of a CRC-64 with the polynomial of Jones, as Redis computes it; it starts at 0.
uint64_t grid_crc64(uint64_t remainder, const uint8_t *bytes, size_t count);

#endif
