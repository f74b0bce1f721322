private import Synchronization

/// That a client has to forget keys which it keeps in its own memory.
package struct Invalidation: Hashable, Sendable {
    /// `nil` stands for all.
    let keys: [[UInt8]]?
    /// Whether it is for another connection of the client, which has asked that this one be told.
    var isRedirected = false

    package init(of keys: [[UInt8]]?) { self.keys = keys }
}

/// The way to each connection of a node, by its number; from any thread.
package final class TrackerDirectory: Sendable {
    /// Is called on any thread; it must be brief and must not call the store.
    package typealias Receiver = @Sendable (Invalidation) -> Void

    private let receivers = Mutex<[Int64: Receiver]>([:])

    package subscript(client: Int64) -> Receiver? {
        get { receivers.withLock { $0[client] } }
        set { receivers.withLock { $0[client] = newValue } }
    }
}
