/// How one loaded value is stored; see <doc:LoadingValues>.
public struct EntryOptions: Hashable, Sendable {
    /// Tags in addition to those of the call; together up to 32.
    public var tags: [String]
    /// When the value expires; `nil` for the expiry of the namespace.
    public var expiry: Expiry?

    /// Makes options that change only what is given.
    public init(tags: [String] = [], expiring expiry: Expiry? = nil) {
        self.tags = tags
        self.expiry = expiry
    }
}
