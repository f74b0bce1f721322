private import GridCollections
private import GridDeterminism
private import GridStore
package import GridWire

extension WireWriter {
    package mutating func write(_ update: EntryUpdate) {
        writeCountedBytes(update.key.span)
        write(update.condition)
        write(UInt8(update.reportsPrevious ? 1 : 0))
        switch update.expiry {
        case .never: write(UInt8(0))
        case .keep: write(UInt8(1))
        case .at(let time):
            write(UInt8(2))
            write(time.milliseconds)
        case .keepOrBegin(let time):
            write(UInt8(3))
            write(time.milliseconds)
        }
        switch update.value {
        case .keep: write(UInt8(0))
        case .delete: write(UInt8(1))
        case .store(let value):
            write(UInt8(2))
            writeCountedBytes(value.span)
        case .edit(.add(let difference)):
            write(UInt8(3))
            write(UInt64(bitPattern: difference))
        case .edit(.append(let bytes)):
            write(UInt8(4))
            writeCountedBytes(bytes.span)
        case .edit(.overwrite(let bytes, let offset)):
            write(UInt8(5))
            writeCount(offset)
            writeCountedBytes(bytes.span)
        case .edit(.addDecimal(let difference)):
            write(UInt8(6))
            write(difference)
        }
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
        }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readEntryUpdate() throws(WireError) -> EntryUpdate {
        let key = try readCountedBytes("key", maximum: StoreConfiguration.maximumKeyByteCount)
        let condition = try readCondition()
        let reportsPrevious = try readUInt8() != 0
        let expiry = try readExpiryChange()
        let value = try readValueChange()
        return EntryUpdate(
            key: [UInt8](copying: key), condition: condition, value: value, expiry: expiry,
            reportsPrevious: reportsPrevious)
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
    private mutating func readValueChange() throws(WireError) -> EntryUpdate.ValueChange {
        let tag = try readUInt8()
        switch tag {
        case 0: return .keep
        case 1: return .delete
        case 2: return .store(try readValueBytes())
        case 3: return .edit(.add(Int64(bitPattern: try readUInt64())))
        case 4: return .edit(.append(try readValueBytes()))
        case 5:
            let offset = try readCount(of: "offset", maximum: Int(UInt32.max))
            return .edit(.overwrite(try readValueBytes(), offset: offset))
        case 6: return .edit(.addDecimal(try readDecimalNumber()))
        default: throw .invalidValue(field: "update value", value: UInt64(tag))
        }
    }

    @_lifetime(self: copy self)
    private mutating func readValueBytes() throws(WireError) -> [UInt8] {
        [UInt8](copying: try readCountedBytes("value", maximum: Int(UInt32.max)))
    }
}
