/// The protocol that the clients of a port speak.
package enum ClientDialect: Hashable, Sendable {
    case redis
    /// Those of memcached: text or binary, as the first byte of a connection tells.
    case memcached
    /// That of Redis, with the commands of Sentinel.
    case sentinel
}
