/// A connection that gathers output while its loop handles events, and sends it together.
package protocol LoopStream: AnyObject {
    /// Sends what was gathered; called once after each ``EventLoop/flushAtIterationEnd(_:)``.
    func endIteration()
    /// The loop is shutting down.
    func loopStops()
}
