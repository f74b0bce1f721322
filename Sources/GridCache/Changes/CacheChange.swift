internal import GridReplication
internal import GridVersioning

/// One event of ``CacheChanges``.
public struct CacheChange: Hashable, Sendable {
    /// What has happened.
    @nonexhaustive
    public enum Kind: String, Hashable, Sendable {
        /// The key has a new value, or a new expiry.
        case stored
        /// The key was deleted, or its expiry was set in the past; it may have had no value.
        case deleted
        /// The value has expired and was removed.
        ///
        /// If a time to live runs out before the write reaches the primary, no `stored` precedes this event.
        case expired
        /// A tag of the value was invalidated, or its namespace cleared, and the value was removed.
        case invalidated
        /// Changes of any watched key may have been missed. Read again what you depend on; later changes follow.
        case gap
    }

    /// What has happened.
    public let kind: Kind
    /// The key; empty for a gap.
    public let key: [UInt8]
    /// The version of the write, or of the value that was removed; `nil` for a gap.
    public let version: EntryVersion?
    /// What was stored, if values were asked for and this one has at most 1 MiB.
    public let value: [UInt8]?
    /// Resumes after this event, on any member.
    public let token: ChangeToken

    init(_ record: ChangeRecord, key: [UInt8], value: [UInt8]?) {
        kind =
            switch record.kind {
            case .stored: .stored
            case .deleted: .deleted
            case .expired: .expired
            case .invalidated: .invalidated
            case .gap: .gap
            }
        self.key = key
        version = record.kind == .gap ? nil : EntryVersion(record.version)
        self.value = value
        token = ChangeToken(position: record.position)
    }
}

/// A position in the changes of a cluster, from which a watcher can resume.
public struct ChangeToken: Hashable, Sendable, LosslessStringConvertible {
    let position: Version

    init(position: Version) { self.position = position }

    /// Reads what ``description`` gives; returns `nil` for anything else.
    public init?(_ description: String) {
        guard description.hasPrefix("c"), let version = EntryVersion(String(description.dropFirst())) else {
            return nil
        }
        position = version.core
    }

    /// The token as text of at most 26 characters.
    public var description: String { "c\(EntryVersion(position))" }
}
