internal import CUV
private import GridCollections
internal import GridIdentity

/// Looks host names up on threads that no loop waits for.
///
/// `getaddrinfo` blocks and cannot be cancelled. libuv runs two such calls at a time in a process, and a loop cannot end
/// before its own have. Here each name has its own thread, and all who ask for it meanwhile share the answer.
final class NameResolver: Sendable {
    /// Somebody who waits for an answer.
    private struct Asker {
        let ticket: UInt64
        let answer: @Sendable ([SocketAddress]) -> Void
    }

    private struct State {
        /// By the names that are being looked up or are queued.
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

    /// Has `answer` called once, on any thread; returns a ticket for ``cancel(_:for:)``.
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
        // Without a thread the queued names fail, and their askers try again later.
        if needsThread, !startThread() { work { _ in [] } }
        return ticket
    }

    /// Withdraws a question; its answer may already be on its way.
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
        var thread = uv_thread_t()
        // The new thread takes over this reference.
        let context = unsafe Unmanaged.passRetained(self)
        let status = unsafe uv_thread_create(
            &thread,
            { context in
                guard let context = unsafe context else { return }
                let resolver = unsafe Unmanaged<NameResolver>.fromOpaque(context).takeRetainedValue()
                resolver.work(resolver.resolve)
            }, context.toOpaque())
        // Without a thread nobody has taken the reference over.
        if status == 0 { pthread_detach(thread) } else { unsafe context.release() }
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

    /// The next name; after `nil` the caller no longer counts as a thread.
    private func takeNext() -> NodeAddress? {
        state.withLock { state in
            guard state.queue.isEmpty else { return state.queue.removeFirst() }
            state.threadCount -= 1
            return nil
        }
    }
}
