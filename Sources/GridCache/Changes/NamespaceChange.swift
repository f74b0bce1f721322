/// One event of ``NamespaceChanges``: a ``CacheChange`` with the key within its namespace, and a decoded value.
public struct NamespaceChange<Value: Sendable>: Sendable {
    /// What has happened.
    public let kind: CacheChange.Kind
    /// The bytes of the key without the namespace's prefix, which the namespace takes as a key; empty for a gap.
    public let key: [UInt8]
    /// The version of the write, or of the value that was removed; `nil` for a gap.
    public let version: EntryVersion?
    /// What was stored, if values were asked for and this one has at most 1 MiB and decodes.
    public let value: Value?
    /// Resumes after this event, on any member.
    public let token: ChangeToken

    /// The key as text, such as `7` for an integer; bytes that are not UTF-8 become replacement characters.
    public var keyText: String { String(decoding: key, as: UTF8.self) }
}

extension NamespaceChange: Equatable where Value: Equatable {}
