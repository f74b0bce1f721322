private import CGridSystem

/// Makes the allocator return large buffers to the system when they are freed; for executables only, not for an embedding app.
///
/// By default, glibc raises its thresholds to fit the largest buffer so far, and then keeps up to 64 MiB in each thread's arena.
/// An arena now keeps 2 to 8 MiB: less suits a small memory limit, and costs page faults for large values.
package func limitHeapRetention(memoryLimitInBytes: Int) {
    cgrid_heap_limit_retention(Int32(min(max(memoryLimitInBytes / 64, 2 << 20), 8 << 20)))
}
