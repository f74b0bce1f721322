import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// The writes of a chain's followers that the entry node has yet to get; one copy then stands for all of them.
struct OwedCopy {
    /// About how many bytes a change takes in a journal beyond those of its request.
    private static var changeOverhead: Int { 48 }

    private var writes: (version: Version, prior: PriorVersion?)?
    /// Whether the entry holds the operand of the current follower.
    private var isOperand = false
    /// How many more bytes the journal of a collection takes before it loses the first of the writes.
    private var journalRoom = Int.max
    private var latestByteCount = 0

    /// Whether the next write could make the patch a whole collection, which costs the entry node a merge of every element.
    var isDue: Bool { journalRoom < 2 * latestByteCount }

    /// Begins the next follower, after one of `byteCount` bytes.
    mutating func advance(by byteCount: Int) {
        (isOperand, latestByteCount) = (false, byteCount + Self.changeOverhead)
        journalRoom -= latestByteCount
    }

    mutating func add(
        _ version: Version, since prior: PriorVersion?, isOperand: Bool, ofKey key: Span<UInt8>,
        in store: ShardedStore
    ) {
        if writes == nil, prior?.isOfCollection == true {
            journalRoom = CollectionEntries(of: store).journalByteCount(ofKey: key) ?? .max
        }
        writes = (version, writes.map { $0.prior.joined(with: prior) } ?? prior)
        self.isOperand = isOperand
    }

    /// Writes the copy, which is withheld if it has more than `room` bytes, and forgets the writes.
    mutating func settle(
        ofKey key: Span<UInt8>, in slot: KeySlot, from store: ShardedStore, room: Int,
        into replies: inout WireWriter
    ) {
        guard let (version, prior) = writes else { return replies.write(RequestBatch.Copy.none.rawValue) }
        EntryNodeCopy.visit(
            version, prior, ofKey: key, in: slot, isOperand: isOperand, from: store
        ) { copy, metadata, stored in
            let byteCount = if case .delta(let delta) = copy { delta.pieces.byteCount } else { stored.count }
            guard byteCount <= room else { return replies.write(RequestBatch.Copy.withheld.rawValue) }
            replies.write(copy, metadata, stored: stored)
        }
        self = OwedCopy()
    }
}

extension WireWriter {
    /// Writes a copy as the replies of a ``RequestBatch`` hold it.
    mutating func write(_ copy: EntryNodeCopy, _ metadata: EntryMetadata, stored: Span<UInt8>) {
        switch copy {
        case .asSent: write(RequestBatch.Copy.asSent.rawValue)
        case .whole: write(RequestBatch.Copy.whole.rawValue)
        case .delta(let delta):
            write(RequestBatch.Copy.delta.rawValue)
            return write(delta)
        }
        writeStoredForm(metadata: metadata, stored: stored)
    }
}
