private import GridCollections
package import GridReplication

/// The program around a member, as far as other members may ask about it; from any thread.
package final class HostProgram: Sendable {
    private struct State {
        var source: (@Sendable () -> MemberHealth.Program)?
    }

    private let state = Locked(State())

    /// Has `source` called, on any thread, for each question; `nil` ends that.
    package func report(by source: (@Sendable () -> MemberHealth.Program)?) {
        state.withLock { $0.source = source }
    }

    var health: MemberHealth.Program? { state.withLock { $0.source }?() }
}
