import GridIdentity
import GridReplication
import GridVersioning

/// What a client changed lately where this node may not see it at once, so that the client reads its own writes.
///
/// An owner elsewhere decided, and the copy of this node follows a moment later. Until then a read must not be answered by it.
struct OwnWrites {
    /// How many changes are remembered; by the time of so many more the copies have arrived.
    private static let capacity = 64

    /// The oldest first.
    private var writes: [(key: [UInt8], version: Version, isOwned: Bool)] = []
    /// Whether some are of keys that this node owns: until they are here, no read may go to its copies unseen.
    private(set) var awaitsCopies = false

    /// Forgets the changes that this node has by now.
    mutating func forgetCopies(thatArrived holds: ([UInt8], Version) -> Bool) {
        // Copies come in order as a rule, so a client pays for one look while it waits.
        while let first = writes.firstIndex(where: \.isOwned), holds(writes[first].key, writes[first].version)
        { writes.remove(at: first) }
        awaitsCopies = writes.contains(where: \.isOwned)
    }

    /// Takes note of a change; `owns` tells whether this node owns a slot, and `holds` whether it has the
    /// entry of a key in this version or a later one.
    mutating func note(
        _ request: CacheRequest, _ answer: CacheAnswer, owns: (KeySlot) -> Bool,
        holds: ([UInt8], Version) -> Bool
    ) {
        switch (request, answer) {
        case (.update(let update, _), .updated(let result)):
            guard !update.isBlind || !owns(KeySlot(of: update.key.span)) else { return }
            note(update.key, result, owns, holds)
        case (.transaction(let transaction, _), .decided(let answers?)):
            for case (.update(let update), .updated(let result)) in zip(transaction.steps, answers) {
                note(update.key, result, owns, holds)
            }
        case (.read, _), (.boundedRead, _), (.update, _), (.transaction, _): return
        }
    }

    private mutating func note(
        _ key: [UInt8], _ result: UpdateResult, _ owns: (KeySlot) -> Bool, _ holds: ([UInt8], Version) -> Bool
    ) {
        guard let version = result.version, !holds(key, version) else { return }
        if writes.count == Self.capacity { writes.removeFirst() }
        let isOwned = owns(KeySlot(of: key.span))
        writes.append((key, version, isOwned))
        if isOwned { awaitsCopies = true }
    }

    /// The same request; a read of a key that was changed wants nothing older than that.
    func raised(_ request: CacheRequest) -> CacheRequest {
        guard !writes.isEmpty, case .read(let key, let level, nil) = request else { return request }
        let floor = writes.lazy.filter { $0.key == key }.map(\.version).max()
        return .read(key: key, level: level, floor: floor)
    }
}

extension CacheAnswer {
    /// The answer for a client that did not ask for a floor itself: a miss has it write the key anew, where an error would come again.
    var forClient: CacheAnswer { if case .failed(.outdated) = self { .missing } else { self } }

    /// Whether the node has ceased to serve since the request was taken.
    var isOfShutdown: Bool { if case .failed(.shuttingDown) = self { true } else { false } }
}
