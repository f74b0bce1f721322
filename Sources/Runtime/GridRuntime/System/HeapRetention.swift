private import CGridSystem

/// Makes the allocator return large buffers to the system when they are freed; for executables only, not for an embedding app.
///
/// By default, glibc raises its thresholds to fit the largest buffer so far, and then keeps up to 64 MiB in each thread's arena.
package func limitHeapRetention() { cgrid_heap_limit_retention(8 << 20) }
