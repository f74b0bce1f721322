#include <lz4.h>

#if LZ4_VERSION_NUMBER < 10903
#error "GridCache needs LZ4 1.9.3 or later"
#endif

/// Compresses one block with the dictionary that `prepared` has loaded, and leaves that as it is; returns 0 when there is no room.
///
/// Debian's library does not export `LZ4_attach_dictionary`, so the state is copied, which Swift would do on the heap.
static inline int grid_compress_after(const LZ4_stream_t *prepared, const void *source, void *target, int count, int capacity) {
    LZ4_stream_t stream = *prepared;
    return LZ4_compress_fast_continue(&stream, source, target, count, capacity, 1);
}
