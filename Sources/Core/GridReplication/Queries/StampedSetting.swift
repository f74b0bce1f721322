package import GridWire

/// The value of a setting that a client has changed for the whole cluster; of two, the greater holds.
package struct StampedSetting: Hashable, Comparable, Sendable {
    /// A packed hybrid timestamp.
    package let stamp: UInt64
    package let value: UInt64

    package init(stamp: UInt64, value: UInt64) {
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
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readStampedSetting() throws(WireError) -> StampedSetting {
        StampedSetting(stamp: try readUInt64(), value: try readUInt64())
    }
}
