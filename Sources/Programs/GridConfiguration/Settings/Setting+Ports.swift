// The part of the table that is about clients and collectors.
extension Setting {
    static let resp = [
        Setting(
            "resp.bind_addr", \.resp.bindAddress, .optionalAddress,
            "Listen address for Redis clients; off disables it, and port 0 picks a free port."),
        Setting(
            "resp.unix_socket", \.resp.unixSocket, .socketPath,
            "Path of a Unix socket for Redis clients, beside or instead of resp.bind_addr; it does not use TLS."
        ),
        Setting(
            "resp.unix_socket_mode", \.resp.unixSocketMode, .fileMode,
            "Permissions of the Unix socket; a client needs write permission."),
        Setting(
            "resp.memcached_addr", \.resp.memcachedAddress, .optionalAddress,
            "Listen address for memcached clients; off disables it, and port 0 picks a free port."),
        Setting(
            "resp.memcached_database", \.resp.memcachedDatabase, .count(in: 0...15),
            "Logical database that memcached clients use, and that their flush_all empties; use the same on all nodes."
        ),
        Setting(
            "resp.sentinel_addr", \.resp.sentinelAddress, .optionalAddress,
            "Listen address for Redis Sentinel clients; off disables it, and port 0 picks a free port."),
        Setting(
            "resp.sentinel_names", \.resp.sentinelNames, .masterNames,
            "Master names that Sentinel clients may ask for; use the same on all nodes."),
        Setting(
            "resp.sentinel_data_addr", \.resp.sentinelDataAddress, .optionalAddress,
            "Listen address that Sentinels name to their clients instead of resp.bind_addr, where the node calls "
                + "itself a replica unless it is the client's master; off disables it, and port 0 picks a free port."
        ),
        Setting(
            "resp.replica_addr", \.resp.replicaAddress, .optionalAddress,
            "Second listen address for Redis clients, where the node calls itself a replica, so that cluster "
                + "clients can read in their zone; off disables it, and port 0 picks a free port."),
        Setting(
            "resp.max_clients", \.resp.maximumClientCount, .count(in: 1...1_000_000),
            "Maximum client connections, subject to the open-file limit."),
        Setting(
            "resp.max_backlog_mb", \.resp.maximumBacklogInMebibytes, .mebibytes(in: 1...65_536),
            "Maximum buffered replies, messages and pipelined requests per Redis or memcached client; a "
                + "client that exceeds it without reading is disconnected."),
        Setting(
            "resp.users_file", \.resp.usersFile, .optionalPath,
            "Redis ACL file, one user per line; when set, clients must authenticate."),
        Setting(
            "resp.database_ttls", \.resp.keySpaceLifetimes, .keySpaceLifetimes,
            "Default TTL per logical database (SELECT); unlisted databases use ttl."),
        Setting(
            "resp.database_limits", \.resp.keySpaceLimits, .keySpaceLimits,
            "Memory limit per logical database on this node, above which its entries are evicted; use the "
                + "same on all nodes."),
        Setting(
            "resp.key_events", \.resp.keyEvents, .keyEvents,
            "Keyspace notifications to publish, as in Redis's notify-keyspace-events; use the same on all "
                + "nodes."),
        Setting(
            "resp.cluster", \.resp.isCluster, .boolean,
            "Report slot ownership to Redis Cluster clients, so they send requests directly to an owner."),
        Setting(
            "resp.cluster_redirect", \.resp.redirects, .boolean,
            "Reply MOVED, once per ownership change, when a cluster client reads from a non-owner, so it "
                + "refreshes its slot map."),
        Setting(
            "resp.announce_addr", \.resp.announcedAddress, .optionalAddress,
            "Address reported to Redis Cluster and Sentinel clients, for port mapping or certificates with names; off, port 0 "
                + "or an empty host keep what resp.bind_addr gives."),
        Setting(
            "resp.tls.certificate_file", \.resp.certificateFile, .optionalPath,
            "Server certificate (PEM) for the name that clients connect to; when set, clients must use "
                + "TLS 1.2 or 1.3."),
        Setting(
            "resp.tls.key_file", \.resp.keyFile, .optionalPath,
            "Unencrypted private key (PEM) of the server certificate."),
        Setting(
            "resp.tls.ca_file", \.resp.authoritiesFile, .optionalPath,
            "CA certificates (PEM) that verify clients; when set, clients must present a certificate."),
    ]

    static let http = [
        Setting(
            "http.bind_addr", \.http.bindAddress, .optionalAddress,
            "Listen address for health probes, metrics, the dashboard and gridctl; off disables it, and "
                + "port 0 picks a free port."),
        Setting(
            "http.token_file", \.http.tokenFile, .optionalPath,
            "File whose first line is the bearer token, of at least 16 characters, required for "
                + "everything but health probes."),
        Setting(
            "http.host_names", \.http.hostNames, .hostNames(maximumCount: 64),
            "Host headers accepted when no token is set, against DNS rebinding; '.example.org' matches "
                + "all subdomains, and health probes are exempt."),
        Setting(
            "http.drain_delay", \.http.drainDelay, .duration(in: .zero ... .seconds(60)),
            "Time a stopping node keeps serving so that load balancers, Sentinel clients and cluster "
                + "clients turn to other nodes; skipped without peers."),
        Setting(
            "http.h3.bind_addr", \.http.http3Address, .optionalAddress,
            "UDP listen address for HTTP/3; off disables it, and port 0 picks a free port."),
        Setting(
            "http.h3.certificate_file", \.http.certificateFile, .optionalPath,
            "HTTP/3 server certificate (PEM) for the name that clients connect to."),
        Setting(
            "http.h3.key_file", \.http.keyFile, .optionalPath,
            "Unencrypted private key (PEM) of the HTTP/3 certificate."),
    ]

    static let otlp = [
        Setting(
            "otlp.endpoint", \.otlp.endpoint, .optionalURL(withSecretsIn: "otlp.headers_file"),
            "Base URL of an OpenTelemetry collector; metrics are posted as JSON to /v1/metrics."),
        Setting(
            "otlp.interval", \.otlp.interval, .duration(in: .seconds(1)...(.seconds(3_600))),
            "Export interval; after a failure, retries start sooner."),
        Setting(
            "otlp.headers_file", \.otlp.headersFile, .optionalPath,
            "File with request headers for the collector, one per line, such as 'Authorization: Bearer "
                + "TOKEN'."),
    ]
}
