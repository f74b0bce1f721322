private import GridCollections

/// That a client has to forget keys which it keeps in its own memory.
package struct Invalidation: Hashable, Sendable {
    /// `nil` stands for all.
    let keys: [[UInt8]]?
    /// The user of another connection that has asked that this one be told, if it is for that one.
    var redirectingUser: String?

    package init(of keys: [[UInt8]]?, redirectingUser: String? = nil) {
        self.keys = keys
        self.redirectingUser = redirectingUser
    }
}

/// The way to each connection of a node, by its number; from any thread.
package final class TrackerDirectory: Sendable {
    /// Is called on any thread; it must be brief and must not call the store.
    package typealias Receiver = @Sendable (Invalidation) -> Void

    private let receivers = Locked<[Int64: Receiver]>([:])

    package subscript(client: Int64) -> Receiver? {
        get { receivers.withLock { $0[client] } }
        set { receivers.withLock { $0[client] = newValue } }
    }
}
