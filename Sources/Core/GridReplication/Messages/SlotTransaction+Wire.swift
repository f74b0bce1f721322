private import GridCollections
private import GridDeterminism
private import GridStore
private import GridVersioning
package import GridWire

extension WireWriter {
    /// Writes a transaction.
    ///
    /// It has a count of requirements and those, then a count of steps and those. A requirement is a key as bytes, followed by 0
    /// if the key must not exist, by 1 and the version that it must have, by 2 and the timestamp of
    /// an absence that must have lasted, or by 3, the version, and the deadline in
    /// milliseconds as a variable integer. A step is 0 and a key to read, 1 and an update, 2 and a key to read briefly, or 3, a key, a
    /// count, and the first and last offset of each part in 64 bits.
    package mutating func write(_ transaction: SlotTransaction) {
        writeCount(transaction.requirements.count)
        for requirement in transaction.requirements {
            writeCountedBytes(requirement.key.span)
            if let version = requirement.version {
                let deadline = requirement.deadline
                write(UInt8(deadline == nil ? 1 : 3))
                write(version)
                if let deadline { writeVariableInteger(deadline.milliseconds) }
            } else if let stamp = requirement.absentSince {
                write(UInt8(2))
                write(stamp.packed)
            } else {
                write(UInt8(0))
            }
        }
        writeCount(transaction.steps.count)
        for step in transaction.steps {
            switch step {
            case .read(let key, .parts(let parts)):
                write(UInt8(3))
                writeCountedBytes(key.span)
                writeCount(parts.count)
                for part in parts { write(UInt64(bitPattern: part.start), UInt64(bitPattern: part.end)) }
            case .read(let key, let extent):
                write(UInt8(extent == .brief ? 2 : 0))
                writeCountedBytes(key.span)
            case .update(let update):
                write(UInt8(1))
                write(update)
            }
        }
    }

    /// Writes what precedes a transaction that uses locks: the act in 8 bits, the holder in 64, a count, and the keys as bytes.
    package mutating func write(_ locking: SlotTransaction.Locking) {
        write(locking.act.rawValue)
        write(locking.holder)
        writeCount(locking.keys.count)
        for key in locking.keys { writeCountedBytes(key.span) }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readLocking() throws(WireError) -> SlotTransaction.Locking {
        let (number, holder) = (try readUInt8(), try readUInt64())
        guard let act = SlotTransaction.Locking.Act(rawValue: number) else {
            throw .invalidValue(field: "act of locking", value: UInt64(number))
        }
        var keys: [[UInt8]] = []
        for _ in 0..<(try readCount(of: "locked keys", maximum: 3 * SlotTransaction.maximumStepCount)) {
            keys.append(try readKey())
        }
        return SlotTransaction.Locking(act, holder: holder, keys: keys)
    }

    /// Reads a transaction, whose keys are in one slot unless it can be a joint part.
    @_lifetime(self: copy self)
    package mutating func readSlotTransaction(locking: SlotTransaction.Locking? = nil, script: [UInt8]? = nil)
        throws(WireError)
        -> SlotTransaction
    {
        let maximum = SlotTransaction.maximumStepCount
        var requirements: [SlotTransaction.Requirement] = []
        for _ in 0..<(try readCount(of: "requirement", maximum: maximum)) {
            requirements.append(try SlotTransaction.Requirement(from: &self))
        }
        let stepCount = try readCount(of: "step", maximum: maximum)
        guard stepCount > (script == nil ? 0 : 1) else {
            throw .invalidValue(field: "steps", value: UInt64(stepCount))
        }
        var steps: [SlotTransaction.Step] = []
        for _ in 0..<stepCount { steps.append(try SlotTransaction.Step(from: &self)) }
        let transaction = SlotTransaction(
            requiring: requirements, steps: steps, locking: locking, script: script)
        let mayBeJoint = script == nil && (locking != nil || !transaction.isUpdate)
        guard transaction.slots.count <= (mayBeJoint ? SlotJoining.maximumKeyCount : 1) else {
            throw .invalidValue(field: "slots of a transaction", value: UInt64(transaction.slots.count))
        }
        return transaction
    }
}

extension SlotTransaction.Requirement {
    fileprivate init(from reader: inout WireReader) throws(WireError) {
        self.init(key: try reader.readKey(), version: nil)
        let tag = try reader.readUInt8()
        switch tag {
        case 0: break
        case 1: version = try reader.readVersion()
        case 2: absentSince = HybridTimestamp(packed: try reader.readUInt64())
        case 3:
            version = try reader.readVersion()
            deadline = WallTime(
                milliseconds: min(try reader.readVariableInteger(), WallTime.maximum.milliseconds))
        default: throw .invalidValue(field: "requirement", value: UInt64(tag))
        }
    }
}

extension SlotTransaction.Step {
    fileprivate init(from reader: inout WireReader) throws(WireError) {
        let tag = try reader.readUInt8()
        switch tag {
        case 0, 2: self = .read(key: try reader.readKey(), extent: tag == 0 ? .whole : .brief)
        case 1: self = .update(try reader.readEntryUpdate())
        case 3:
            let key = try reader.readKey()
            var parts: [ValuePart] = []
            for _ in 0..<(try reader.readCount(of: "parts", maximum: reader.remainingByteCount)) {
                let (start, end) = (try reader.readUInt64(), try reader.readUInt64())
                parts.append(ValuePart(start: Int64(bitPattern: start), end: Int64(bitPattern: end)))
            }
            self = .read(key: key, extent: .parts(parts))
        default: throw .invalidValue(field: "step", value: UInt64(tag))
        }
    }
}
