private import CGridSystem

/// Makes the allocator of the process give large buffers back to the system when they are freed; for programs, not for a host's process.
///
/// By default glibc learns from the largest buffer so far, and then keeps up to 64 MiB in the arena of each thread.
package func limitHeapRetention() { cgrid_heap_limit_retention(8 << 20) }
