// The part of the table that is about clients and collectors.
extension Setting {
    static let resp = [
        Setting(
            "resp.bind_addr", \.resp.bindAddress, .optionalAddress,
            "Where clients of the Redis protocol connect; off serves none, port 0 picks a free one."),
        Setting(
            "resp.memcached_addr", \.resp.memcachedAddress, .optionalAddress,
            "Where clients of memcached connect; off serves none, port 0 picks a free one."
        ),
        Setting(
            "resp.max_clients", \.resp.maximumClientCount, .count(in: 1...1_000_000),
            "How many clients may be connected, as far as the limit of open files permits; further ones are turned away."
        ),
        Setting(
            "resp.max_backlog_mb", \.resp.maximumBacklogInMebibytes, .count(in: 1...65_536),
            "How many mebibytes of unread replies and messages, and of requests behind them, are buffered for one "
                + "client of either protocol; a client that exceeds this and does not read is closed."),
        Setting(
            "resp.users_file", \.resp.usersFile, .optionalPath,
            "A file with a line for each user, as in the access control lists of Redis; then clients have to authenticate."
        ),
        Setting(
            "resp.key_space_ttls", \.resp.keySpaceLifetimes, .keySpaceLifetimes,
            "How long values live that are stored without an expiry after SELECT; the others live as long as ttl says."
        ),
        Setting(
            "resp.key_space_limits", \.resp.keySpaceLimits, .keySpaceLimits,
            "How much of this node's memory the values of a key space may take before its own are evicted; give all nodes the same."
        ),
        Setting(
            "resp.key_events", \.resp.keyEvents, .keyEvents,
            "Which events of keys are published, as by notify-keyspace-events of Redis; give all nodes the same."
        ),
        Setting(
            "resp.cluster", \.resp.isCluster, .boolean,
            "Whether clients of Redis Cluster are told which node owns which keys, so that they ask it at once."
        ),
        Setting(
            "resp.cluster_redirect", \.resp.redirects, .boolean,
            "Whether such a client gets MOVED, once for each change of owners, when it reads at a node that does not own the key, so that it renews its list."
        ),
        Setting(
            "resp.tls.certificate_file", \.resp.certificateFile, .optionalPath,
            "The certificate that clients are shown, in PEM, for the name by which they reach this node; then they have to speak TLS 1.3."
        ),
        Setting(
            "resp.tls.key_file", \.resp.keyFile, .optionalPath,
            "The key of that certificate, in PEM and without a passphrase."),
        Setting(
            "resp.tls.ca_file", \.resp.authoritiesFile, .optionalPath,
            "The authorities in PEM by one of which certificates of clients must be signed; without it, clients need none."
        ),
    ]

    static let http = [
        Setting(
            "http.bind_addr", \.http.bindAddress, .optionalAddress,
            "Where probes, metrics, the dashboard and gridctl are served; off serves none, port 0 picks a free one."
        ),
        Setting(
            "http.token_file", \.http.tokenFile, .optionalPath,
            "A file whose first line everybody has to show who asks for more than probes: 16 characters or more."
        ),
        Setting(
            "http.host_names", \.http.hostNames, .hostNames(maximumCount: 64),
            "Names by which this node may be asked when there is no token, so that no web page can ask under a name of its "
                + "own; '.example.org' stands for every name that ends so, and probes are answered in any case."
        ),
        Setting(
            "http.drain_delay", \.http.drainDelay, .duration(in: .zero ... .seconds(60)),
            "How long a node that is told to stop goes on as before once /readyz has turned to 503, so that load "
                + "balancers notice; a node without peers, or without this port, ends at once."),
        Setting(
            "http.h3.bind_addr", \.http.http3Address, .optionalAddress,
            "Where the same is served over HTTP/3, at a port of UDP; off serves none, port 0 picks a free one."
        ),
        Setting(
            "http.h3.certificate_file", \.http.certificateFile, .optionalPath,
            "The certificate that clients of HTTP/3 are shown, in PEM, for the name by which they reach this node."
        ),
        Setting(
            "http.h3.key_file", \.http.keyFile, .optionalPath,
            "The key of that certificate, in PEM and without a passphrase."),
    ]

    static let otlp = [
        Setting(
            "otlp.endpoint", \.otlp.endpoint, .optionalURL(withSecretsIn: "otlp.headers_file"),
            "A collector of OpenTelemetry to send the metrics to, by HTTP with JSON, at the path /v1/metrics."
        ),
        Setting(
            "otlp.interval", \.otlp.interval, .duration(in: .seconds(1)...(.seconds(3_600))),
            "How often they are sent; after a failure the pauses are shorter at first."),
        Setting(
            "otlp.headers_file", \.otlp.headersFile, .optionalPath,
            "A file with lines such as 'Authorization: Bearer TOKEN', for a collector that wants to see them."
        ),
    ]
}
