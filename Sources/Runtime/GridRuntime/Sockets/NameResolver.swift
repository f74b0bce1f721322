internal import CUV
private import GridCollections
internal import GridIdentity

/// Looks host names up on threads that no loop waits for.
///
/// `getaddrinfo` blocks and cannot be cancelled. libuv runs only two such calls at a time in a process, and a loop cannot stop before its
/// own calls have returned. Here each name has its own thread, and concurrent lookups of a name share the result.
final class NameResolver: Sendable {
    /// A caller that waits for the result of a lookup.
    private struct Asker {
        let ticket: UInt64
        let answer: @Sendable ([SocketAddress]) -> Void
    }

    private struct State {
        /// The waiting callers, by the name that is being looked up or is queued.
        var askers: [NodeAddress: [Asker]] = [:]
        var queue: [NodeAddress] = []
        var threadCount = 0
        var lastTicket: UInt64 = 0
    }

    /// The system's resolver; a name that it cannot resolve has no addresses.
    static let system = NameResolver(maximumThreadCount: 16) { (try? SocketAddress.resolveWaiting($0)) ?? [] }

    private let maximumThreadCount: Int
    private let resolve: @Sendable (NodeAddress) -> [SocketAddress]
    private let state = Locked(State())

    /// `resolve` may block; names beyond `maximumThreadCount` wait for their turn.
    init(maximumThreadCount: Int, resolve: @escaping @Sendable (NodeAddress) -> [SocketAddress]) {
        self.maximumThreadCount = maximumThreadCount
        self.resolve = resolve
    }

    /// Looks up `address` and calls `answer` once, on any thread; returns a ticket for ``cancel(_:for:)``.
    func ask(for address: NodeAddress, _ answer: @escaping @Sendable ([SocketAddress]) -> Void) -> UInt64 {
        let (ticket, needsThread) = state.withLock { state in
            let isNew = state.askers[address] == nil
            let needsThread = isNew && state.threadCount < maximumThreadCount
            state.lastTicket += 1
            state.askers[address, default: []].append(Asker(ticket: state.lastTicket, answer: answer))
            if isNew { state.queue.append(address) }
            if needsThread { state.threadCount += 1 }
            return (state.lastTicket, needsThread)
        }
        // If no thread can be started, the queued lookups fail, and their callers retry later.
        if needsThread, !startThread() { work { _ in [] } }
        return ticket
    }

    /// Cancels a lookup; its `answer` may still be called if the result is already on its way.
    func cancel(_ ticket: UInt64, for address: NodeAddress) {
        state.withLock { state in
            state.askers[address]?.removeAll { $0.ticket == ticket }
            guard state.askers[address]?.isEmpty == true, let index = state.queue.firstIndex(of: address)
            else { return }
            state.queue.remove(at: index)
            state.askers[address] = nil
        }
    }

    private func startThread() -> Bool {
        var thread: UInt = 0
        // The new thread takes over this reference.
        let context = unsafe Unmanaged.passRetained(self)
        let status = unsafe cgrid_uv_thread_create(
            &thread,
            { context in
                guard let context = unsafe context else { return }
                let resolver = unsafe Unmanaged<NameResolver>.fromOpaque(context).takeRetainedValue()
                resolver.work(resolver.resolve)
            }, context.toOpaque())
        // If no thread was created, the reference has to be released here.
        if status == 0 { cgrid_uv_thread_detach(thread) } else { unsafe context.release() }
        return status == 0
    }

    /// Answers queued names until there are none.
    private func work(_ resolve: (NodeAddress) -> [SocketAddress]) {
        while let address = takeNext() {
            let addresses = resolve(address)
            let askers = state.withLock { $0.askers.removeValue(forKey: address) ?? [] }
            for asker in askers { asker.answer(addresses) }
        }
    }

    /// Dequeues the next name; if there is none, removes the calling thread from `threadCount` and returns `nil`.
    private func takeNext() -> NodeAddress? {
        state.withLock { state in
            guard state.queue.isEmpty else { return state.queue.removeFirst() }
            state.threadCount -= 1
            return nil
        }
    }
}
