private import GridCollections
package import GridReplication

/// What the program that hosts this member reports about itself to other members; usable from any thread.
package final class HostProgram: Sendable {
    private struct State {
        var source: (@Sendable () -> MemberHealth.Program)?
        var isAddressWrong = false
    }

    private let state = Locked(State())

    /// Sets the closure that answers each request, on any thread; `nil` removes it.
    package func report(by source: (@Sendable () -> MemberHealth.Program)?) {
        state.withLock { $0.source = source }
    }

    /// Whether the member cannot reach itself at the address that the program has given it.
    var isAddressWrong: Bool {
        get { state.withLock { $0.isAddressWrong } }
        set { state.withLock { $0.isAddressWrong = newValue } }
    }

    var health: MemberHealth.Program? { state.withLock { $0.source }?() }
}
