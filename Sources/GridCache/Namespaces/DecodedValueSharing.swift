/// Which values a ``CacheNamespace`` keeps decoded, so that a hit does not run its codec.
@nonexhaustive
public enum DecodedValueSharing: Hashable, Sendable {
    /// Values without an instance of a class in them, because callers could see each other's changes to an instance.
    case unlessClasses
    /// All values: callers of one key get the same instance.
    case always
    /// None: every hit decodes.
    case never
}
