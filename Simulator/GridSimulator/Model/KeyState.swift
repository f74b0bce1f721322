import GridDeterminism
import GridSimulatedCluster
import GridVersioning

/// What a key holds between one applied change and the next.
struct KeyState {
    /// One thing that the key may hold.
    struct Content {
        /// `nil` for no entry.
        var value: ModelValue?
        /// When the oldest change was acknowledged whose bytes are in the value: a flush after that removes it.
        var rootedAt: KeyEvent.Point
    }

    /// `nil` for a key that has never been written.
    let version: Version?
    /// Usually one; more when the reply does not tell whether the entry before had expired or was evicted.
    var contents: [Content]
    /// When the change began, and when it was acknowledged.
    let begin: KeyEvent.Point
    let end: KeyEvent.Point
    /// The latest beginning of this change and of all before it: the state did not exist earlier.
    var notBefore: KeyEvent.Point
    /// The processes that have acknowledged this state to a client, and when.
    var witnesses: [(node: Int, since: KeyEvent.Point)] = []
    /// When a deletion began that found the entry evicted; it leaves a tombstone that no reply names.
    var deletedAt: KeyEvent.Point?

    /// The state in which the model takes over a key.
    static func initial(_ value: ModelValue?, version: Version?, at point: KeyEvent.Point) -> KeyState {
        KeyState(
            version: version, contents: [Content(value: value, rootedAt: point)], begin: point, end: point,
            notBefore: point)
    }

    /// Whether a store may have evicted the entry by the end of `event`.
    func mayBeEvicted(for event: KeyEvent) -> Bool {
        guard let version, let evicted = event.evictedThrough else { return false }
        return version.timestamp <= evicted
    }

    /// Whether an owner could serve the entry during all of `event`.
    func isHeld(during event: KeyEvent) -> Bool { version != nil && event.heldVersion == version }
}

extension KeyState: CustomStringConvertible {
    var description: String {
        guard let version else { return "no entry" }
        let values = contents.map { content in
            guard let value = content.value else { return "a deletion" }
            let number = Int64(String(decoding: value.bytes.prefix(20), as: UTF8.self))
            let expiry = value.expiry.map { " until \($0.milliseconds)" } ?? ""
            return (number.map { "the number \($0)" } ?? "\(value.bytes.count) bytes") + expiry
        }
        let time = end.time.inSeconds.trimmingSpaces
        return "\(values.joined(separator: " or ")) as \(version), acknowledged at \(time) s"
    }
}
