private import CGridSystem

extension EventLoop {
    /// Returns freed memory to the system, once the current callback has released what it holds.
    ///
    /// The allocator keeps freed buffers resident as long as a live allocation lies above them. Trimming visits every free
    /// block, so call it after a burst, not for each request.
    package func trimHeap() {
        submit { cgrid_heap_trim() }
    }
}
