private import GridCollections
package import GridDeterminism
import GridIdentity
package import GridMonitoring
import GridNode
import GridReplication
import GridStore
import GridTLS
import GridTraces
import GridVersioning

/// Records client accesses to a sample of the keys, without keys or values, until they are fetched; any thread may use it.
///
/// Each row has the columns of ``GridTraces/TraceDecoder/recordingHeader``.
package final class TrafficRecorder: TrafficSource {
    private struct Recording {
        /// The salt of the key hashes, which makes them useless without it; it also identifies the recording.
        let salt: [UInt8]
        let partsPerMillion: UInt64
        var fetchedAt: WallTime
        var rows: [UInt8] = []
        var skippedReadCount = 0
    }

    /// The idle timeout: a recording ends if its rows are not fetched for this long.
    private static let idleTimeout = Duration.seconds(10)
    private static let maximumByteCount = 16 << 20

    private let recording = Locked<Recording?>(nil)
    private let supervision: Supervision
    private let replica: Replica?

    init(_ supervision: Supervision, replica: Replica?) {
        (self.supervision, self.replica) = (supervision, replica)
    }

    var isRecording: Bool { supervision[.recording] }

    package func begin(salt: [UInt8], partsPerMillion: Int, at now: WallTime) -> Bool {
        recording.withLock { recording in
            if let recording, recording.salt != salt, now < recording.fetchedAt + Self.idleTimeout {
                return false
            }
            recording = Recording(salt: salt, partsPerMillion: UInt64(partsPerMillion), fetchedAt: now)
            supervision[.recording] = true
            return true
        }
    }

    package func fetch(salt: [UInt8], ends: Bool, at now: WallTime) -> TrafficBatch {
        recording.withLock { recording in
            guard recording?.salt == salt, let rows = recording?.rows else { return .unknown }
            recording?.rows = []
            recording?.fetchedAt = now
            let isOverrun = rows.count > Self.maximumByteCount
            if ends || isOverrun { (recording, supervision[.recording]) = (nil, false) }
            return isOverrun ? .overrun : .rows(rows, until: now)
        }
    }

    func note(_ request: RESPRequest, of client: ClientState) {
        guard let (salt, partsPerMillion) = terms(at: client.now) else { return }
        let command = CommandReading(
            Self.arguments(of: request, isBinary: client.binaryFrame != nil),
            at: .milliseconds(client.now.milliseconds))
        for access in client.configuration.dialect == .memcached
            ? command.memcachedRequests : command.redisRequests
        {
            let name = client.keySpace.name(of: Array(access.key))
            guard (salt + name)[...].stableHash % 1_000_000 < partsPerMillion else {
                if access.operation == .read { recording.withLock { $0?.skippedReadCount += 1 } }
                continue
            }
            let row = row(of: access, name: name, salt: salt, at: client.now)
            recording.withLock { recording in
                guard recording?.salt == salt, recording?.rows.count ?? 0 <= Self.maximumByteCount,
                    let skippedCount = recording?.skippedReadCount
                else { return }
                recording?.rows += "\(row),\(skippedCount)\n".utf8
                recording?.skippedReadCount = 0
            }
        }
    }

    private func terms(at now: WallTime) -> (salt: [UInt8], partsPerMillion: UInt64)? {
        recording.withLock { recording in
            if let end = recording.map({ $0.fetchedAt + Self.idleTimeout }), end < now {
                (recording, supervision[.recording]) = (nil, false)
            }
            return recording.map { ($0.salt, $0.partsPerMillion) }
        }
    }

    /// All columns but the last; a read has the size and TTL of the entry if this node holds it.
    private func row(of access: TraceRequest, name: [UInt8], salt: [UInt8], at now: WallTime) -> String {
        let slot = KeySlot(of: name.span)
        var (byteCount, timeToLive) = (access.valueByteCount, access.timeToLive)
        if access.operation == .read, let form = replica?.answer(forKey: name.span, in: slot).form,
            form.metadata.isLive(at: now),
            !form.bytes.isEmpty
        {
            byteCount = form.metadata.valueByteCount(storedByteCount: form.bytes.count)
            timeToLive = form.metadata.expiry?.elapsed(since: form.metadata.version.timestamp.wall)
        }
        let key = SecureDigest(of: salt + name).hexadecimal.prefix(16)
        let (size, lifetime) = (
            byteCount.map { "\($0)" } ?? "", timeToLive.map { "\($0.wholeMilliseconds)" } ?? ""
        )
        return
            "\(now.milliseconds),\(access.operation.rawValue),\(key),\(name.count),\(size),\(lifetime),\(slot.index)"
    }

    /// Returns the request's arguments; a binary memcached request (name, key, extras, value) gets those of the text command.
    private static func arguments(of request: RESPRequest, isBinary: Bool) -> [CommandReading.Argument] {
        let arguments = request.bytes(from: 0).map { $0[...] }
        guard isBinary, arguments.count == 4 else { return arguments }
        let (name, key, value) = (arguments[0], arguments[1], arguments[3])
        let exptime = ArraySlice("\(arguments[2].suffix(4).reduce(0) { $0 << 8 | Int($1) })".utf8)
        return switch String(decoding: name, as: UTF8.self) {
        case "get": [name, key]
        case "gat": [name, exptime, key]
        case "touch": [name, key, exptime]
        default: [name, key, [], exptime, value]
        }
    }
}
