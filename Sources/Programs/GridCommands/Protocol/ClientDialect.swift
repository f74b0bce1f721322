/// The protocol that the clients of a port speak.
package enum ClientDialect: Hashable, Sendable {
    case redis
    /// The memcached text or binary protocol; the first byte of a connection decides which.
    case memcached
    /// The Redis protocol with the commands of Sentinel.
    case sentinel
}
