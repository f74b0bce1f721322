package import GridIdentity
import GridLink
package import GridReplication

/// A request of a peer that belongs to the trace of a client.
package struct TracedRequest: Hashable, Sendable {
    package enum Kind: String, Hashable, Sendable {
        case read
        /// A blind store or delete.
        case write
        /// A conditional change.
        case update
        case transaction
    }

    package let trace: TraceContext
    package let kind: Kind
    package let sender: NodeID
}

extension TracedRequest.Kind {
    init(_ operation: KeyOperation) {
        switch operation {
        case .update(let update): self = update.isBlind ? .write : .update
        case .transaction: self = .transaction
        case .read: self = .read
        }
    }

    /// The kind of a request that is made for a client; `nil` for other messages.
    init?(messageKind: UInt8) {
        switch messageKind {
        case DataKind.read, DataKind.boundedRead, DataKind.replicaQuery: self = .read
        case DataKind.replicate: self = .write
        default: return nil
        }
    }
}

/// The trace that a peer has announced for its next request.
///
/// A member sends the trace ahead of each request for a traced operation. The receiver does the same for the peers that it asks.
struct RequestTraces {
    private var announced: (link: LinkID, request: UInt64, trace: TraceContext)?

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
