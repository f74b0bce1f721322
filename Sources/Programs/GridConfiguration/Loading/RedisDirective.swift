/// A directive of `redis.conf`, or a flag of `redis-server`, which is not a GridCache setting.
struct RedisDirective {
    /// The names of directives, and what to use instead.
    private static let equivalents: [(names: String, advice: String)] = [
        ("bind port", "resp.bind_addr, such as 0.0.0.0:6379"), ("maxmemory", "storage.max_memory_mb"),
        ("maxmemory-policy", "storage.eviction_policy"), ("maxclients", "resp.max_clients"),
        (
            "requirepass aclfile user",
            "resp.users_file, with a line such as 'user default on >PASSWORD ~* &* +@all'"
        ),
        ("tls-port tls-cert-file", "resp.tls.certificate_file"), ("tls-key-file", "resp.tls.key_file"),
        ("tls-ca-cert-file tls-auth-clients", "resp.tls.ca_file"),
        ("notify-keyspace-events", "resp.key_events"),
        ("unixsocket", "resp.unix_socket"), ("unixsocketperm", "resp.unix_socket_mode"),
        ("cluster-enabled", "resp.cluster"),
        ("cluster-announce-ip cluster-announce-hostname cluster-announce-port", "resp.announce_addr"),
        ("replicaof slaveof", "seed_addrs and replica_count"), ("masterauth", "network.secret_file"),
        ("sentinel", "resp.sentinel_addr and resp.sentinel_names"),
        ("save dir dbfilename appendonly", "snapshot.url and snapshot.interval"), ("loglevel", "log.level"),
        ("proto-max-bulk-len", "storage.max_value_mb"),
        ("client-output-buffer-limit", "resp.max_backlog_mb"),
    ]

    let name: String
    /// What to use instead.
    let equivalent: String

    /// `name` may have underscores for its hyphens.
    init?(named name: some StringProtocol) {
        let word = name.lowercased().split(separator: "_").joined(separator: "-")
        guard let row = Self.equivalents.first(where: { $0.names.split(separator: " ").contains(word[...]) })
        else { return nil }
        (self.name, equivalent) = (word, row.advice)
    }

    /// The first occurrence of each directive in a `redis.conf`; none for a file with a line of YAML or JSON.
    static func all(in bytes: [UInt8]) -> [(line: Int, directive: RedisDirective)] {
        var found: [(line: Int, directive: RedisDirective)] = []
        for (index, line) in bytes.split(separator: 0x0A, omittingEmptySubsequences: false).enumerated() {
            let words = String(decoding: line.prefix(256), as: UTF8.self).split(
                whereSeparator: \.isWhitespace)
            guard let first = words.first, !first.hasPrefix("#") else { continue }
            if first.contains(where: ":{".contains) || words.dropFirst().first == ":" { return [] }
            guard let directive = RedisDirective(named: first),
                !found.contains(where: { $0.directive.name == directive.name })
            else { continue }
            found.append((index + 1, directive))
        }
        return found
    }
}
