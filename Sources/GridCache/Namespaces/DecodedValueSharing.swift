/// Which values a ``CacheNamespace`` keeps decoded, so that a hit does not run its codec.
///
/// A member keeps no value larger than a 16th of its limit for decoded values. Nor does it keep strings, bytes and integers below
/// 512 bytes, which decode faster than they are looked up. It estimates the size of a value by reflection, and counts at least
/// 1.5 times its encoded length.
@nonexhaustive
public enum DecodedValueSharing: Hashable, Sendable {
    /// Values without an instance of a class in them, because callers could see each other's changes to an instance.
    ///
    /// Reflection finds the instances, including those inside types such as `Locale` and `TimeZone`. Closures and types with a
    /// custom mirror count as instances.
    case unlessClasses
    /// All values: callers of one key get the same instance.
    case always
    /// None: every hit decodes.
    case never
}
