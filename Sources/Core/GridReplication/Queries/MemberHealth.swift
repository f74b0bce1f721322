import GridDeterminism
import GridWire

/// What a member tells operators beyond its ``MemberLoad``.
///
/// On the wire it is a ``SyncStatus``; a count of hot keys, each a hash in 64 bits and its sampled count; and the byte 0, or 1
/// and the ``Program``.
package struct MemberHealth: Hashable, Sendable {
    /// The facts that only the program which runs the member knows.
    ///
    /// On the wire they are the version as text; the wall time, the two leave times, the certificate expiry and the error count
    /// as variable integers; a byte that is 1 if snapshots fail; a count and the duration counts; and a count and the settings,
    /// each as two texts.
    package struct Program: Hashable, Sendable {
        private static let maximumCount = 64
        private static let maximumTextByteCount = 4_096

        package var version = ""
        /// The time of its machine, without any correction.
        package var wallMilliseconds: UInt64 = 0
        /// About how long a handoff would take, and how long it may take; 0 if that is unknown.
        package var leaveSeconds: UInt64 = 0
        package var leaveLimitInSeconds: UInt64 = 0
        /// When its first certificate expires; 0 without any.
        package var certificateExpiryInMilliseconds: UInt64 = 0
        package var isSnapshotFailing = false
        /// Commands that have failed through no fault of their clients.
        package var errorCount: UInt64 = 0
        /// The commands in each bucket of a histogram of their durations.
        package var durationCounts: [UInt64] = []
        /// The settings that should be the same on all members.
        package var settings: [Setting] = []

        package init() {}

        fileprivate init(from reader: inout WireReader) throws(WireError) {
            version = try reader.readText("version", maximumByteCount: Self.maximumTextByteCount)
            wallMilliseconds = try reader.readVariableInteger()
            leaveSeconds = try reader.readVariableInteger()
            leaveLimitInSeconds = try reader.readVariableInteger()
            certificateExpiryInMilliseconds = try reader.readVariableInteger()
            errorCount = try reader.readVariableInteger()
            isSnapshotFailing = try reader.readUInt8() & 1 != 0
            for _ in 0..<(try reader.readCount(of: "buckets", maximum: Self.maximumCount)) {
                durationCounts.append(try reader.readVariableInteger())
            }
            for _ in 0..<(try reader.readCount(of: "settings", maximum: Self.maximumCount)) {
                let name = try reader.readText("setting", maximumByteCount: Self.maximumTextByteCount)
                let value = try reader.readText("value", maximumByteCount: Self.maximumTextByteCount)
                settings.append(Setting(name: name, value: value))
            }
        }

        fileprivate func write(to writer: inout WireWriter) {
            writer.writeText(version)
            let numbers = [
                wallMilliseconds, leaveSeconds, leaveLimitInSeconds, certificateExpiryInMilliseconds,
                errorCount,
            ]
            for number in numbers { writer.writeVariableInteger(number) }
            writer.write(UInt8(isSnapshotFailing ? 1 : 0))
            writer.writeCount(durationCounts.count)
            for count in durationCounts { writer.writeVariableInteger(count) }
            let sent = settings.filter { $0.value.utf8.count <= Self.maximumTextByteCount }
            writer.writeCount(sent.count)
            for setting in sent {
                writer.writeText(setting.name)
                writer.writeText(setting.value)
            }
        }
    }

    package struct Setting: Hashable, Sendable {
        package let name: String
        package let value: String

        package init(name: String, value: String) { (self.name, self.value) = (name, value) }
    }

    /// A hot key by the hash of its name, so that no key leaves the member.
    package struct HotKey: Hashable, Sendable {
        package let hash: UInt64
        package let sampledCount: UInt64

        package init(named name: [UInt8], sampledCount: Int) {
            (hash, self.sampledCount) = (Self.hash(of: name), UInt64(clamping: sampledCount))
        }

        fileprivate init(from reader: inout WireReader) throws(WireError) {
            (hash, sampledCount) = (try reader.readUInt64(), try reader.readVariableInteger())
        }

        package static func hash(of name: [UInt8]) -> UInt64 {
            var hash = StableHash()
            hash.combine(name.span)
            return hash.value
        }
    }

    package static let maximumHotKeyCount = 64

    package var syncStatus: SyncStatus
    package var hotKeys: [HotKey] = []
    /// `nil` for an embedded member that serves no operators.
    package var program: Program?

    package init(syncStatus: SyncStatus) { self.syncStatus = syncStatus }

    init(from reader: inout WireReader) throws(WireError) {
        syncStatus = try SyncStatus(from: &reader)
        for _ in 0..<(try reader.readCount(of: "hot keys", maximum: Self.maximumHotKeyCount)) {
            hotKeys.append(try HotKey(from: &reader))
        }
        if try reader.readUInt8() != 0 { program = try Program(from: &reader) }
    }

    func write(to writer: inout WireWriter) {
        syncStatus.write(to: &writer)
        writer.writeCount(hotKeys.count)
        for key in hotKeys {
            writer.write(key.hash)
            writer.writeVariableInteger(key.sampledCount)
        }
        writer.write(UInt8(program == nil ? 0 : 1))
        program?.write(to: &writer)
    }
}
