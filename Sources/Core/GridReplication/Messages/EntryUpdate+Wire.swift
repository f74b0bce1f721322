private import GridCollections
private import GridDeterminism
private import GridStore
package import GridWire

/// The encoding of an update, in this order; each tag is one byte.
///
///     key         as bytes
///     condition   0 always; 1 if present; 2 if absent; 3 and a version; 4 and an `ExpiryCondition` in one byte;
///                 5 and a signed bound in 64 bits, which the current integer, 0 without an entry, must not exceed
///     flags       1 reports the previous entry; 2 the value begins with a label; 4 the same for a loader;
///                 8 spares an entry that was taken like a lock
///     expiry      0 never; 1 keep; 2 at, or 3 keep or begin at, and then milliseconds in 64 bits
///     action      0 keep; 1 delete; 2 store; 3 add, and a signed number in 64 bits; 4 append; 5 overwrite, and an offset;
///                 6 add a decimal number, and that as text; 7 edit bit fields; 40 operate on a collection; 41 only read one
///     operand     as bytes, for the actions 2, 4, 5, 7 (a `BitEdit`), 40 and 41 (a `CollectionOperation`)
extension UpdateRule {
    fileprivate var actionTag: UInt8 {
        switch action {
        case .keep: 0
        case .delete: 1
        case .store: 2
        case .add: 3
        case .append: 4
        case .overwrite: 5
        case .addDecimal: 6
        case .editBits: 7
        case .operate(let isRead): isRead ? 41 : 40
        }
    }
}

extension WireWriter {
    package mutating func write(_ update: EntryUpdate) {
        let operand = update.operand
        writeCountedBytes(update.key.span)
        write(update.rule, operand: operand.span)
    }

    /// Writes everything of an update but its key.
    package mutating func write(_ rule: UpdateRule, operand: Span<UInt8>) {
        write(rule.condition)
        let flags = rule.labelling.rawValue << 1 | (rule.reportsPrevious ? 1 : 0) | (rule.sparesLock ? 8 : 0)
        switch rule.expiry {
        case .never: write(flags, 0, rule.actionTag)
        case .keep: write(flags, 1, rule.actionTag)
        case .at(let time):
            write(flags, 2)
            write(time.milliseconds)
            write(rule.actionTag)
        case .keepOrBegin(let time):
            write(flags, 3)
            write(time.milliseconds)
            write(rule.actionTag)
        }
        switch rule.action {
        case .add(let difference): write(UInt64(bitPattern: difference))
        case .overwrite(let offset): writeCount(offset)
        case .addDecimal(let difference): write(difference.number)
        case .keep, .delete, .store, .append, .editBits, .operate: break
        }
        if rule.hasOperand { writeCountedBytes(operand) }
    }

    private mutating func write(_ condition: EntryUpdate.Condition) {
        switch condition {
        case .always: write(UInt8(0))
        case .ifPresent: write(UInt8(1))
        case .ifAbsent: write(UInt8(2))
        case .ifVersion(let version):
            write(UInt8(3))
            write(version)
        case .ifExpiry(let condition):
            write(UInt8(4))
            write(condition.rawValue)
        case .ifAtMost(let bound):
            write(UInt8(5))
            write(UInt64(bitPattern: bound))
        }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readEntryUpdate() throws(WireError) -> EntryUpdate {
        let key = try readCountedBytes("key", maximum: StoreConfiguration.maximumKeyByteCount)
        let rule = try readUpdateRule()
        return EntryUpdate(
            key: [UInt8](copying: key), rule, operand: [UInt8](copying: try readOperand(of: rule)))
    }

    /// Reads what follows the key of an update, up to its operand.
    @_lifetime(self: copy self)
    package mutating func readUpdateRule() throws(WireError) -> UpdateRule {
        let condition = try readCondition()
        let flags = try readUInt8()
        let expiry = try readExpiryChange()
        var rule = UpdateRule(
            try readAction(), condition: condition, expiry: expiry, reportsPrevious: flags & 1 != 0)
        rule.sparesLock = flags & 8 != 0
        guard flags & ~8 > 1 else { return rule }
        guard let labelling = UpdateRule.Labelling(rawValue: (flags & ~8) >> 1),
            rule.stores || rule.action == .delete
        else { throw .invalidValue(field: "update flags", value: UInt64(flags)) }
        rule.labelling = labelling
        return rule
    }

    @_lifetime(copy self)
    package mutating func readOperand(of rule: UpdateRule) throws(WireError) -> Span<UInt8> {
        guard rule.hasOperand else { return try readBytes(0) }
        return try readCountedBytes("value", maximum: Int(UInt32.max))
    }

    @_lifetime(self: copy self)
    private mutating func readCondition() throws(WireError) -> EntryUpdate.Condition {
        let tag = try readUInt8()
        switch tag {
        case 0: return .always
        case 1: return .ifPresent
        case 2: return .ifAbsent
        case 3: return .ifVersion(try readVersion())
        case 4:
            let rawValue = try readUInt8()
            guard let condition = EntryUpdate.ExpiryCondition(rawValue: rawValue) else {
                throw .invalidValue(field: "expiry condition", value: UInt64(rawValue))
            }
            return .ifExpiry(condition)
        case 5: return .ifAtMost(Int64(bitPattern: try readUInt64()))
        default: throw .invalidValue(field: "update condition", value: UInt64(tag))
        }
    }

    @_lifetime(self: copy self)
    private mutating func readExpiryChange() throws(WireError) -> EntryUpdate.ExpiryChange {
        let tag = try readUInt8()
        switch tag {
        case 0: return .never
        case 1: return .keep
        case 2: return .at(WallTime(milliseconds: try readUInt64()))
        case 3: return .keepOrBegin(at: WallTime(milliseconds: try readUInt64()))
        default: throw .invalidValue(field: "update expiry", value: UInt64(tag))
        }
    }

    @_lifetime(self: copy self)
    private mutating func readAction() throws(WireError) -> UpdateRule.Action {
        let tag = try readUInt8()
        switch tag {
        case 0: return .keep
        case 1: return .delete
        case 2: return .store
        case 3: return .add(Int64(bitPattern: try readUInt64()))
        case 4: return .append
        case 5: return .overwrite(offset: try readCount(of: "offset", maximum: Int(UInt32.max)))
        case 6: return .addDecimal(UpdateRule.Difference(try readDecimalNumber()))
        case 7: return .editBits
        case 40, 41: return .operate(isRead: tag == 41)
        default: throw .invalidValue(field: "update value", value: UInt64(tag))
        }
    }
}
