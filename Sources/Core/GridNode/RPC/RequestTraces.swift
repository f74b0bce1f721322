package import GridIdentity
import GridLink
package import GridReplication

/// A request of a peer that belongs to the trace of a client.
package struct TracedRequest: Hashable, Sendable {
    package enum Kind: String, Hashable, Sendable {
        case read
        /// To store or delete, whatever there is.
        case write
        /// To decide what is to be stored.
        case update
        case transaction
    }

    package let trace: TraceContext
    package let kind: Kind
    /// Who asks.
    package let sender: NodeID
}

extension TracedRequest.Kind {
    /// The kind of a request that is made for a client; `nil` for other messages.
    init?(messageKind: UInt8) {
        switch messageKind {
        case DataKind.read, DataKind.boundedRead: self = .read
        case DataKind.replicate: self = .write
        case DataKind.update: self = .update
        case DataKind.transaction: self = .transaction
        default: return nil
        }
    }
}

/// Which operations of a data plane belong to the traces of clients.
///
/// A peer is told so ahead of each request that such an operation sends it, and tells the peers that it asks in turn. Hardly any
/// operation is traced, so there is nothing to pay where none is.
struct RequestTraces {
    /// So many at a time; further ones are not traced, because each is looked for among all.
    private static let capacity = 256

    private var operations: [(key: Operation.Key, trace: TraceContext)] = []
    /// What a peer said of its next request.
    private var announced: (link: LinkID, request: UInt64, trace: TraceContext)?
    /// That of the operations that begin now.
    var current: TraceContext?

    /// The trace of an operation.
    subscript(key: Operation.Key) -> TraceContext? {
        operations.isEmpty ? nil : operations.first { $0.key == key }?.trace
    }

    mutating func began(_ key: Operation.Key) {
        if let current, operations.count < Self.capacity { operations.append((key, current)) }
    }

    mutating func ended(_ key: Operation.Key) {
        if !operations.isEmpty { operations.removeAll { $0.key == key } }
    }

    mutating func announce(_ request: UInt64, on link: LinkID, _ trace: TraceContext) {
        announced = (link, request, trace)
    }

    /// Takes the trace that was announced for a request; whatever else comes first makes it void.
    mutating func take(for request: UInt64, on link: LinkID) -> TraceContext? {
        guard let announced else { return nil }
        self.announced = nil
        return announced.link == link && announced.request == request ? announced.trace : nil
    }
}
