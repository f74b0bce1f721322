package import GridIdentity

/// A loop's search for the addresses of a host name.
///
/// Confined to the thread of its loop. It lives until it is answered or cancelled, or its loop stops.
final class NameResolution: @unchecked Sendable {
    // Proof of `@unchecked Sendable`: the resolver's thread only hands the reference back to the loop.

    private let address: NodeAddress
    private let resolver: NameResolver
    /// Never armed; it only reports when the loop stops.
    private let lifetime: LoopTimer
    private var ticket: UInt64 = 0
    private var completion: (([SocketAddress]) -> Void)?

    private init(of address: NodeAddress, by resolver: NameResolver, on loop: EventLoop) {
        self.address = address
        self.resolver = resolver
        lifetime = LoopTimer(on: loop)
    }

    /// Looks `address` up, and calls `completion` later on the loop, with no addresses when there are none.
    ///
    /// - Returns: `nil` when the loop is stopping. `completion` is not called then, nor when the loop stops later.
    static func start(
        _ address: NodeAddress, on loop: EventLoop, by resolver: NameResolver = .system,
        _ completion: @escaping ([SocketAddress]) -> Void
    ) -> NameResolution? {
        guard !loop.isStopping else { return nil }
        let resolution = NameResolution(of: address, by: resolver, on: loop)
        resolution.completion = completion
        resolution.lifetime.onLoopStop = { resolution.cancel() }
        resolution.ticket = resolver.ask(for: address) { addresses in
            loop.submit { resolution.finish(with: addresses) }
        }
        return resolution
    }

    /// Cancels the lookup; the completion is not called.
    func cancel() {
        completion = nil
        lifetime.close()
        resolver.cancel(ticket, for: address)
    }

    private func finish(with addresses: [SocketAddress]) {
        guard let completion else { return }
        cancel()
        completion(addresses)
    }
}

extension EventLoop {
    /// Resolves a host name without blocking the loop; `completion` gets the numeric addresses, or none if the name is unknown.
    package func lookUp(_ address: NodeAddress, _ completion: @escaping ([NodeAddress]) -> Void) {
        let search = NameResolution.start(address, on: self) { addresses in
            completion(addresses.compactMap(\.nodeAddress))
        }
        if search == nil { completion([]) }
    }
}
