private import GridDeterminism

/// Changes the elements of a collection under one stamp, and notes what it does.
///
/// *Effects* are the changes as bytes. They have the same result on every copy, regardless of its layout and of random choices:
///
///     put     0 │ counted member │ counted value        insert  2 │ index │ counted element
///     remove  1 │ counted member                        cut     3 │ index │ count
///     put with an expiry  4 │ milliseconds │ counted member │ counted value
struct CollectionEditor: ~Copyable {
    private enum Effect: UInt8 {
        case put, remove, insert, cut, putExpiring
    }

    private enum Inverse {
        case member([UInt8], stamp: UInt64?, value: [UInt8]?, expiry: UInt64)
        case insert([[UInt8]], at: Int)
        case cut(at: Int)
    }

    var body: CollectionBody
    var stamp: UInt64
    /// The effects so far; `nil` if they are not being recorded.
    var effects: [UInt8]?
    private(set) var hasChanged = false
    /// The earliest expiry among the fields that were overwritten or removed.
    private(set) var earliestReplacedExpiry = UInt64.max
    /// The undo log; `nil` outside of a trial.
    private var inverses: [Inverse]?

    @inline(__always)
    init(_ body: consuming CollectionBody, stamp: UInt64, notesEffects: Bool) {
        self.body = body
        self.stamp = stamp
        effects = notesEffects ? [] : nil
    }

    /// Sets a member's value, or removes the member for `nil`, if `isWanted` accepts its current record; returns whether it did.
    ///
    /// Only a field of a hash with a value has an `expiry`.
    @discardableResult
    @inline(__always)
    mutating func put(
        _ member: ByteView, _ value: ByteView?, expiry: UInt64 = 0,
        if isWanted: (CollectionBody.Element?) -> Bool = { _ in true }
    ) -> Bool {
        if _slowPath(expiry != 0) { body.allowExpiries() }
        var (isMade, inverse, oldExpiry) = (false, Inverse?.none, UInt64(0))
        body.update(member) { [stamp, isTrial = inverses != nil] old in
            guard isWanted(old) else { return nil }
            if isTrial {
                inverse = .member(
                    member.copy, stamp: old?.stamp, value: old?.value?.copy, expiry: old?.expiry ?? 0)
            }
            (isMade, oldExpiry) = (true, old?.expiry ?? 0)
            return CollectionBody.Element(stamp: stamp, value: value, expiry: expiry)
        }
        guard isMade else { return false }
        hasChanged = true
        if _slowPath(oldExpiry != 0) { earliestReplacedExpiry = min(earliestReplacedExpiry, oldExpiry) }
        if let inverse { inverses?.append(inverse) }
        if _slowPath(expiry != 0) {
            effects?.append((value == nil ? Effect.remove : .putExpiring).rawValue)
            effects?.append(number: expiry)
        } else {
            effects?.append((value == nil ? Effect.remove : .put).rawValue)
        }
        effects?.append(counted: member)
        if let value { effects?.append(counted: value) }
        return true
    }

    mutating func insert(_ element: ByteView, at index: Int) {
        body.insert(element, at: index)
        hasChanged = true
        inverses?.append(.cut(at: index))
        effects?.append(Effect.insert.rawValue)
        effects?.append(number: UInt64(index))
        effects?.append(counted: element)
    }

    mutating func cut(_ indices: Range<Int>) {
        guard !indices.isEmpty else { return }
        if inverses != nil {
            inverses?.append(.insert(body.records(ranks: indices).map(\.member.copy), at: indices.lowerBound))
        }
        body.remove(indices: indices)
        hasChanged = true
        effects?.append(Effect.cut.rawValue)
        effects?.append(number: UInt64(indices.lowerBound))
        effects?.append(number: UInt64(indices.count))
    }

    /// Whether ``drop(ranks:)`` is possible, and much quicker than removing so many members one by one.
    func prefersDropping(_ count: Int) -> Bool {
        body.memory.isGrowable && inverses == nil
            && count > max(CollectionBody.maximumRemovalCount, body.count / 32)
    }

    /// Removes a range of a sorted set as if its removal records were dropped at once; the other owners have to fetch the rest anew.
    mutating func drop(ranks: Range<Int>) {
        body.dropMembers(ranks: ranks)
        body.header.floor = max(body.floor, stamp)
        (effects, hasChanged) = (nil, true)
    }

    /// Makes the changes that effects describe; returns `false` at the first that does not fit the collection.
    mutating func apply(_ effects: ByteView) -> Bool {
        var cursor = ByteCursor(effects)
        while let tag = cursor.read(1) {
            switch (Effect(rawValue: tag[0]), body.kind == .list) {
            case (.put, false):
                guard let member = cursor.readCounted(), let value = cursor.readCounted(),
                    body.kind.admits(value)
                else { return false }
                put(member, value)
            case (.putExpiring, false):
                guard body.kind == .hash, let expiry = cursor.readNumber(),
                    expiry <= WallTime.maximum.milliseconds,
                    let member = cursor.readCounted(), let value = cursor.readCounted()
                else { return false }
                put(member, value, expiry: expiry)
            case (.remove, false):
                guard let member = cursor.readCounted() else { return false }
                put(member, nil)
            case (.insert, true):
                guard let index = cursor.readCount(), index <= body.count, let element = cursor.readCounted()
                else {
                    return false
                }
                insert(element, at: index)
            case (.cut, true):
                guard let index = cursor.readCount(), let count = cursor.readCount(),
                    index + count <= body.count
                else { return false }
                cut(index..<index + count)
            case (nil, _), (.put, true), (.putExpiring, true), (.remove, true), (.insert, false),
                (.cut, false):
                return false
            }
        }
        return true
    }

    /// Appends what the valid effects on a list do to its first `count` elements, and updates that count.
    static func clip(_ effects: ByteView, toFirst count: inout UInt64, into clipped: inout [UInt8]) {
        var cursor = ByteCursor(effects)
        while let tag = cursor.read(1), let index = cursor.readNumber(), let length = cursor.readNumber() {
            let element = Effect(rawValue: tag[0]) == .insert ? cursor.read(Int(length)) : nil
            guard index < count else { continue }
            let taken = element == nil ? min(length, count - index) : length
            clipped.append(tag)
            clipped.append(number: index)
            clipped.append(number: taken)
            if let element { clipped.append(element) }
            count = element == nil ? count - taken : count + 1
        }
    }

    /// Whether effects do nothing but take elements away.
    static func onlyRemove(_ effects: ByteView) -> Bool {
        var cursor = ByteCursor(effects)
        while let tag = cursor.read(1) {
            switch Effect(rawValue: tag[0]) {
            case .remove: _ = cursor.readCounted()
            case .cut: _ = (cursor.readCount(), cursor.readCount())
            case .put, .putExpiring, .insert, nil: return false
            }
        }
        return true
    }

    mutating func beginTrial() { inverses = [] }

    /// Starts recording the effects of a trial's next operation.
    mutating func beginNextOperation() { (effects, hasChanged) = ([], false) }

    /// Rolls back the changes since the trial began.
    mutating func endTrial() {
        for inverse in (inverses.take() ?? []).reversed() {
            switch inverse {
            case .member(let member, let stamp, let value, let expiry):
                let bytes = value ?? []
                ByteView.lend(member.span) { member in
                    ByteView.lend(bytes.span) { bytes in
                        body.set(
                            member,
                            to: stamp.map {
                                .init(stamp: $0, value: value == nil ? nil : bytes, expiry: expiry)
                            })
                    }
                }
            case .insert(let elements, let index):
                for element in elements.reversed() {
                    ByteView.lend(element.span) { body.insert($0, at: index) }
                }
            case .cut(let index):
                body.remove(indices: index..<index + 1)
            }
        }
        hasChanged = false
    }
}
