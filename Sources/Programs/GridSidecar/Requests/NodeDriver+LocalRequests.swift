import GridCollections
import GridDeterminism
import GridDriver
import GridIdentity
import GridNode
import GridReplication
import GridStore
import GridVersioning

// What a node answers by itself, without its data plane: most of what a client asks.

extension NodeDriver {
    /// Carries a request out, if no other node has a part in it.
    ///
    /// - Returns: `nil`, having done nothing, when the data plane has to do it.
    func performLocally(_ request: CacheRequest, at wall: WallTime) -> CacheAnswer? {
        switch request {
        case .read(let key, .one, nil):
            return canAnswer(key) ? replica.localAnswer(forKey: key.span, at: wall) : nil
        case .update(let update, let concern) where canAnswer(update.key):
            do throws(OperationFailure) {
                return try performLocally(update, concern).map { .updated(UpdateResult(version: $0)) }
            } catch {
                return .failed(error)
            }
        case .read, .boundedRead, .orderedRead, .update, .transaction:
            return nil
        }
    }

    /// Whether there is no reason to refuse a request for `key`; the data plane says what the reason is.
    private func canAnswer(_ key: [UInt8]) -> Bool {
        Replica.isValid(keyByteCount: key.count) && replica.acceptsRequests
    }
}

extension CacheAnswer {
    /// Whether the node has ceased to serve since the request was taken.
    var isOfShutdown: Bool { if case .failed(.shuttingDown) = self { true } else { false } }
}
