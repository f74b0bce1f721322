private import GridCollections
import GridIdentity
import GridReplication
import GridVersioning

/// Which changes a watcher wants.
package struct ChangeFilter: Hashable, Sendable {
    package let wantsValues: Bool
    let interest: ChangeInterest
    private let bytes: [UInt8]
    private let isPrefix: Bool

    package init(_ bytes: [UInt8], isPrefix: Bool, wantsValues: Bool) {
        self.bytes = bytes
        self.isPrefix = isPrefix
        self.wantsValues = wantsValues
        interest = ChangeInterest(bytes.span, isPrefix: isPrefix)
    }

    /// Whether a stored key matches; a prefix matches neither keys of another database nor the escape sequence of a name.
    func matches(_ stored: [UInt8]) -> Bool {
        guard isPrefix else { return stored == bytes }
        return stored.starts(with: bytes)
            && KeySpace(of: bytes.span).key(named: stored)?.starts(with: KeySpace.key(named: bytes)) == true
    }
}

/// One consumer of a ``ChangeHub``, and the changes that it has yet to take.
package struct ChangeWatcher: Sendable {
    enum Phase: Hashable, Sendable {
        /// It gets the changes of the shared rounds.
        case live
        /// Its buffer was full; the logs of the owners keep its changes meanwhile.
        case paused
        /// It waits for a round from its own position.
        case ready
        /// That round is under way.
        case catchingUp
        /// An owner has no room for its interest.
        case refused
    }

    static let maximumBufferedCount = 4_096

    let filter: ChangeFilter
    var phase = Phase.ready
    /// The position up to which it has all changes; `nil` before its first round, if it begins at the present.
    var cursor: Version?
    /// The position that it began at, once the owners log its changes.
    var start: Version?
    /// The position that it asked to begin at.
    let token: Version?
    /// Whether its consumer is waiting for a change.
    var isWaiting = true
    /// The buffered changes, from index `first` on.
    private var buffer: [ChangeRecord?] = []
    private var first = 0

    init(_ filter: ChangeFilter, after cursor: Version?) {
        self.filter = filter
        self.cursor = cursor
        token = cursor
    }

    var bufferedCount: Int { buffer.count - first }

    /// Buffers a record, and returns by how many bytes the buffer has grown; consecutive gaps become one.
    mutating func append(_ record: ChangeRecord) -> Int {
        cursor = record.position
        guard record.kind == .gap, bufferedCount > 0, buffer.last??.kind == .gap else {
            buffer.append(record)
            return record.byteCount
        }
        buffer[buffer.count - 1] = record
        return 0
    }

    mutating func popFirst() -> ChangeRecord? {
        guard bufferedCount > 0, let record = buffer[first].take() else { return nil }
        first += 1
        if first * 2 > buffer.count { buffer = Array(buffer[exchange(&first, with: 0)...]) }
        return record
    }
}
