package import GridIdentity
package import GridWire

/// The value of a setting that a client has changed for the whole cluster; of two with one name, the greater holds.
///
/// On the wire it is the stamp and the value in 64 bits each, and then the name in one byte unless that is 0.
package struct StampedSetting: Hashable, Comparable, Sendable {
    /// The numbers are part of the protocol.
    package enum Name: UInt8, Hashable, Sendable, CaseIterable {
        /// The selection of keyspace notifications.
        case keyEvents
        case evictionPolicy
        /// When a delayed flush is due, in milliseconds since 1970, and in the lowest byte its database; 0 for none.
        case flushTime

        /// What a member must support in order to be told.
        package var capability: Capabilities { self == .keyEvents ? .required : .namedSettings }
    }

    package let name: Name
    /// A packed hybrid timestamp.
    package let stamp: UInt64
    package let value: UInt64

    package init(_ name: Name, stamp: UInt64, value: UInt64) {
        self.name = name
        self.stamp = stamp
        self.value = value
    }

    package static func < (left: StampedSetting, right: StampedSetting) -> Bool {
        (left.stamp, left.value) < (right.stamp, right.value)
    }
}

extension WireWriter {
    package mutating func write(_ setting: StampedSetting) {
        write(setting.stamp)
        write(setting.value)
        let number = setting.name.rawValue
        if number != 0 { write(number) }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readStampedSetting() throws(WireError) -> StampedSetting {
        let (stamp, value) = (try readUInt64(), try readUInt64())
        let number = remainingByteCount > 0 ? try readUInt8() : 0
        guard let name = StampedSetting.Name(rawValue: number) else {
            throw .invalidValue(field: "name of a setting", value: UInt64(number))
        }
        return StampedSetting(name, stamp: stamp, value: value)
    }
}
