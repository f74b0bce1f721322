private import GridCollections

/// An invalidation message, which tells a tracking client to drop keys from its client-side cache.
package struct Invalidation: Hashable, Sendable {
    /// The invalidated keys; `nil` stands for all keys.
    let keys: [[UInt8]]?
    /// The user of the tracking connection, if that connection has redirected the invalidation to this one (`REDIRECT`).
    var redirectingUser: String?

    package init(of keys: [[UInt8]]?, redirectingUser: String? = nil) {
        self.keys = keys
        self.redirectingUser = redirectingUser
    }
}

/// Maps each connection ID of a node to the receiver of its invalidations; any thread may use it.
package final class TrackerDirectory: Sendable {
    /// A callback that is called on any thread; it must be brief and must not call the store.
    package typealias Receiver = @Sendable (Invalidation) -> Void

    private let receivers = Locked<[Int64: Receiver]>([:])

    package subscript(client: Int64) -> Receiver? {
        get { receivers.withLock { $0[client] } }
        set { receivers.withLock { $0[client] = newValue } }
    }
}
