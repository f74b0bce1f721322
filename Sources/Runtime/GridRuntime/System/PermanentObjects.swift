private import CGridSystem

/// Objects that all threads use for every request, and that live as long as the process.
///
/// Each retain and release writes to the object, so its cache line moves between the cores all the time. That of a permanent object
/// is only read. `gridbench shapes` shows it.
package enum PermanentObjects {
    /// Ends the reference counting of `objects`: they are never freed.
    package static func add(_ objects: [AnyObject]) {
        // The array keeps each alive during the call.
        for object in objects {
            unsafe cgrid_heap_make_permanent(Unmanaged.passUnretained(object).toOpaque())
        }
    }
}
