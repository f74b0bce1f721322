import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Requests for one owner, encoded as they arrive; they travel as one message of the kind `requestBatch`.
///
///     ┌──────────┬───────┬───────────────────┬────────────────────────────────┐
///     │ deadline │ count │ counted: all keys │ for each: task, and its fields │
///     └──────────┴───────┴───────────────────┴────────────────────────────────┘
///
/// The keys come first, so that the receiver can fetch their entries from memory together. The sender keeps the batch until it is
/// answered: its bytes are all that a retry needs.
///
/// Each key follows its length in 16 bits. The fields of a read are the part of the value that it needs: 0
/// for all of it, or 1 and two offsets in 64 bits each. Those of an update are the update without its key,
/// those of a script the script as bytes, and that of ``Task/nearFloor`` is a version. An ordered read also
/// finds what the primary has evicted. A script is answered like a transaction that runs it.
///
/// The reply to the last follower of a ``RequestChain`` is followed by a ``Copy``, which stands for those that the followers' replies lack.
struct RequestBatch: Sendable {
    /// The numbers are part of the protocol.
    enum Task: UInt8, Sendable {
        case readAtOwner = 0
        case readAtPrimary = 1
        case orderedRead = 2
        case update = 3
        /// The entry node is an owner, and wants the new entry with the reply.
        case updateAndCopy = 4
        case readOnlyScript = 5
        case script = 6
        case scriptAndCopy = 7
        /// A read for which the entry node will keep a near copy, and so wants invalidations of the key.
        case copyAtOwner = 8
        case copyAtPrimary = 9
        /// Not a request of its own: it carries the ``ForwardedRequestOptions/nearFloor`` of the request that follows.
        case nearFloor = 10
        /// Not a request of its own: the request that follows is executed only if the previous one has been.
        case follower = 11

        var wantsInvalidation: Bool { self == .copyAtOwner || self == .copyAtPrimary }

        /// Whether it is a read that any owner may answer.
        var isOwnerRead: Bool { self == .readAtOwner || self == .copyAtOwner }

        var wantsCopy: Bool { self == .updateAndCopy || self == .scriptAndCopy }
    }

    /// How the reply to a request begins; the numbers are part of the protocol.
    enum Reply: UInt8, Sendable {
        /// Nothing was done, and the entry node has to send the request on its own.
        case declined = 0
        case nothing = 1
        /// A ``StoredForm`` follows.
        case held = 2
        /// The length of the value follows, and a ``StoredForm`` with the part that was asked for.
        case part = 3
        /// The answer, as `AnswerTag` lays it out, and a ``Copy`` follow.
        case decided = 4
        /// Not a reply of its own: the marks of the sender's partition history follow, once, before the first old entry.
        case marks = 5
        /// Nothing was done. The likely length of the reply follows; see ``RequestPostponement``.
        case postponed = 6
    }

    /// How an ``EntryNodeCopy`` begins; the numbers are part of the protocol.
    enum Copy: UInt8, Sendable {
        case none = 0
        /// A ``StoredForm`` without the value follows.
        case asSent = 1
        /// A ``StoredForm`` follows.
        case whole = 2
        /// A ``ValueDelta`` follows.
        case delta = 3
        /// Only after a chain: the reply has no room for the copy, and the entry node has to fetch it.
        case withheld = 4
    }

    struct Item: Sendable {
        let id: OperationID
        let request: KeyRequest
        let task: Task
        /// The reservation in the near cache for the answer to a read.
        let ticket: NearCache.Ticket
        /// Where the key lies in ``keys``, and the operand in ``fields``.
        let key: Range<Int>
        let operand: Range<Int>
    }

    static var maximumCount: Int { 128 }
    /// A batch of this many bytes is full, and a larger request is never batched.
    static var maximumByteCount: Int { 64 << 10 }

    private(set) var items: [Item] = []
    private(set) var keys = WireWriter()
    private(set) var fields = WireWriter()
    /// The ``ForwardedRequestOptions/nearFloor`` of those items that have one.
    private var floors: [(item: Int, floor: Version)] = []
    /// Whether a request may be hedged.
    private(set) var hasOwnerReads = false
    private var sparesLocks = false

    /// The capabilities that the receiver needs for this batch.
    var capabilities: Capabilities { sparesLocks ? .sparedLocks : .required }

    var byteCount: Int { keys.count + fields.count }

    /// A stored property, because a getter would copy the batch out of its array, which shows in `gridbench sessions`.
    private(set) var isFull = false

    /// The next request is to be answered from the receiver's own copy, if that is not older than `floor`.
    mutating func append(nearFloor floor: Version) {
        let task: Task = .nearFloor
        fields.write(task.rawValue)
        fields.write(floor)
        floors.append((items.count, floor))
    }

    /// - Precondition: the key is valid.
    mutating func append(
        _ request: KeyRequest, key: Span<UInt8>, operand: Span<UInt8>, named id: OperationID, wantsCopy: Bool,
        ticket: NearCache.Ticket = 0
    ) {
        assert(!isFull, "a batch of \(items.count) requests and \(byteCount) bytes takes no more")
        keys.write(UInt16(key.count))
        keys.writeBytes(key)
        if request.isFollower {
            let task: Task = .follower
            fields.write(task.rawValue)
        }
        let task: Task
        var operandByteCount = 0
        switch request.action {
        case .read(let source, let part):
            switch source {
            case .owners: (task, hasOwnerReads) = (ticket == 0 ? .readAtOwner : .copyAtOwner, true)
            case .primary: task = ticket == 0 ? .readAtPrimary : .copyAtPrimary
            case .ordered: task = .orderedRead
            }
            fields.write(part, behind: task.rawValue)
        case .update(let rule, _):
            task = wantsCopy ? .updateAndCopy : .update
            fields.write(task.rawValue)
            fields.write(rule, operand: operand)
            if rule.hasOperand { operandByteCount = operand.count }
            if rule.sparesLock { sparesLocks = true }
        case .script(let isReadOnly, _):
            task = isReadOnly ? .readOnlyScript : wantsCopy ? .scriptAndCopy : .script
            fields.write(task.rawValue)
            fields.writeCountedBytes(operand)
            operandByteCount = operand.count
        }
        let (keyEnd, end) = (keys.count, fields.count)
        items.append(
            Item(
                id: id, request: request, task: task, ticket: ticket, key: keyEnd - key.count..<keyEnd,
                operand: end - operandByteCount..<end))
        isFull = items.count == Self.maximumCount || keyEnd + end >= Self.maximumByteCount
    }

    /// Whether there is room for a follower, and the last request is for its key.
    func takesFollower(forKey key: Span<UInt8>) -> Bool {
        guard !isFull, let last = items.last?.key, last.count == key.count else { return false }
        let bytes = keys.span
        for index in key.indices where key[index] != bytes[last.lowerBound + index] { return false }
        return true
    }

    /// Whether the request at `index` has a follower.
    func isFollowed(at index: Int) -> Bool { index + 1 < items.count && items[index + 1].request.isFollower }

    /// Forgets the requests, and keeps the memory.
    mutating func removeAll() {
        items.removeAll(keepingCapacity: true)
        if !floors.isEmpty { floors.removeAll(keepingCapacity: true) }
        keys.removeAll()
        fields.removeAll()
        (isFull, hasOwnerReads, sparesLocks) = (false, false, false)
    }

    /// Copies the request at `index` out of the batch, so that it can be sent on its own.
    func single(at index: Int, since start: Instant) -> SingleRequest {
        let item = items[index]
        return SingleRequest(
            id: item.id, action: item.request.action, key: [UInt8](copying: keys.span.extracting(item.key)),
            operand: [UInt8](copying: fields.span.extracting(item.operand)), beganAt: start,
            options: SingleRequest.Options(
                nearFloor: floors.first { $0.item == index }?.floor,
                wantsInvalidation: item.task.wantsInvalidation,
                size: item.request.size))
    }
}

extension WireWriter {
    @inline(__always)
    mutating func write(_ part: ValuePart, behind tag: UInt8? = nil) {
        let isWhole = part.isWhole
        if let tag { write(tag, isWhole ? 0 : 1) } else { write(UInt8(isWhole ? 0 : 1)) }
        if !isWhole { write(UInt64(bitPattern: part.start), UInt64(bitPattern: part.end)) }
    }

    /// Writes a batch without its deadline.
    mutating func write(_ batch: borrowing RequestBatch) {
        writeCount(batch.items.count)
        let (keys, fields) = (batch.keys, batch.fields)
        writeCountedBytes(keys.span)
        writeBytes(fields.span)
    }
}

extension WireReader {
    @inline(__always)
    @_lifetime(self: copy self)
    mutating func readTag<Tag: RawRepresentable<UInt8>>(_ field: FieldName) throws(WireError) -> Tag {
        let number = try readUInt8()
        guard let tag = Tag(rawValue: number) else {
            throw .invalidValue(field: field, value: UInt64(number))
        }
        return tag
    }

    @_lifetime(copy self)
    mutating func readBatchedKey() throws(WireError) -> Span<UInt8> { try readBytes(Int(try readUInt16())) }

    @_lifetime(self: copy self)
    mutating func readValuePart() throws(WireError) -> ValuePart {
        guard try readUInt8() != 0 else { return .whole }
        return ValuePart(start: Int64(bitPattern: try readUInt64()), end: Int64(bitPattern: try readUInt64()))
    }
}

extension ValuePart {
    /// The same as `== .whole`, which would be a dynamic call into another module and shows in `gridbench sessions`.
    var isWhole: Bool { @inline(__always) get { start == 0 && end == -1 } }
}
