/// Configuration files with one mistake each, and what the program says about it behind the name of the file.
enum BrokenFile {
    static let all: [(text: String, problem: String)] = [
        (
            "zone: [a",
            "2:1: zone: expected ',' or ']' in the list that starts on line 1"
        ),
        (
            "zone: a\n  weight: 3",
            "2:9: a ':' is not allowed here; check the indentation, or put the value in quotes"
        ),
        (
            "\tzone: a",
            "1:1: tabs cannot indent YAML; use spaces"
        ),
        (
            "zone: 'a",
            "1:7: zone: the closing quote is missing"
        ),
        (
            "{zone: a",
            "2:1: expected ',' or '}' in the map that starts on line 1"
        ),
        (
            "{\"zone\": \"a\", \"weight\": }",
            "1:25: weight: expected an integer from 0 to 100, found nothing; add a value or remove the key"
        ),
        (
            "zone: a\nzone: b",
            "2:1: duplicate key 'zone', first set on line 1"
        ),
        (
            "- zone",
            "1:1: expected a map of settings such as local_node_id, local_address, cluster_name, found a list"
        ),
        (
            "zone: *other",
            "1:7: zone: aliases such as '*other' are not supported; repeat the value"
        ),
        (
            "zone: a\n---\nzone: b",
            "2:1: a second YAML document starts here; only one is allowed"
        ),
        (
            "replica_cuont: 3",
            "1:1: replica_cuont: unknown setting; did you mean replica_count?"
        ),
        (
            "colour: blue",
            "1:1: colour: unknown setting; see gridcached --help"
        ),
        (
            "max_memory_mb: 64",
            "1:1: max_memory_mb: this setting belongs in the map storage, as max_memory_mb"
        ),
        (
            "resp:\n  zone: a",
            "2:3: resp.zone: this setting belongs at the top level, as zone"
        ),
        (
            "storage:\n  shard_cout: 4",
            "2:3: storage.shard_cout: unknown setting; did you mean shard_count?"
        ),
        (
            "network:\n  tls:\n    certificate: a.pem",
            "3:5: network.tls.certificate: unknown setting; see gridcached --help"
        ),
        (
            "storage: 1024",
            "1:10: storage: expected a map of settings such as max_memory_mb, shard_count, max_value_mb, found '1024'"
        ),
        (
            "network:\n  tls: yes",
            "2:8: network.tls: expected a map of settings such as ca_file, certificate_file, key_file, found 'yes'"
        ),
        (
            "replica_count: 9",
            "1:16: replica_count: expected an integer from 1 to 8, found '9'"
        ),
        (
            "replica_count: three",
            "1:16: replica_count: expected an integer from 1 to 8, found 'three'"
        ),
        (
            "replica_count: 03",
            "1:16: replica_count: expected an integer from 1 to 8, found '03'; write it without leading zeros"
        ),
        (
            "replica_count: 1.5",
            "1:16: replica_count: expected an integer from 1 to 8, found '1.5'"
        ),
        (
            "weight:",
            "1:8: weight: expected an integer from 0 to 100, found nothing; add a value or remove the key"
        ),
        (
            "weight: [1, 2]",
            "1:9: weight: expected an integer from 0 to 100, found a list"
        ),
        (
            "weight: {a: 1}",
            "1:9: weight: expected an integer from 0 to 100, found a map"
        ),
        (
            "weight: -1",
            "1:9: weight: expected an integer from 0 to 100, found '-1'"
        ),
        (
            "virtual_nodes: 0",
            "1:16: virtual_nodes: expected an integer from 1 to 1024, found '0'"
        ),
        (
            "io_threads: 65",
            "1:13: io_threads: expected an integer from 0 to 64, found '65'"
        ),
        (
            "batch_threshold: 1,000",
            "1:18: batch_threshold: expected an integer from 1 to 65536, found '1,000'; write it without a point or comma"
        ),
        (
            "gossip_interval: 200",
            "1:18: gossip_interval: expected a duration from 10ms to 1m, found '200'; add a unit: ns, us, ms, s, m, h or d"
        ),
        (
            "probe_interval: 1ms",
            "1:17: probe_interval: expected a duration from 20ms to 1m, found '1ms'"
        ),
        (
            "suspect_timeout: 5 weeks",
            "1:18: suspect_timeout: expected a duration from 20ms to 1h, found '5 weeks'; the units are ns, us, ms, s, m, h and d"
        ),
        (
            "ttl: 5",
            "1:6: ttl: expected 0 or a duration from 1ms to 3650d, found '5'; add a unit: ns, us, ms, s, m, h or d"
        ),
        (
            "ttl: forever",
            "1:6: ttl: expected 0 or a duration from 1ms to 3650d, found 'forever'; the units are ns, us, ms, s, m, h and d"
        ),
        (
            "write_concern: most",
            "1:16: write_concern: expected one of 'local', 'one', 'quorum' or 'all', found 'most'"
        ),
        (
            "read_level: local",
            "1:13: read_level: expected one of 'one', 'quorum' or 'all', found 'local'"
        ),
        (
            "insecure: maybe",
            "1:11: insecure: expected true or false, found 'maybe'"
        ),
        (
            "network: {type: udp}",
            "1:17: network.type: expected one of 'tcp' or 'quic', found 'udp'"
        ),
        (
            "membership: {profile: slow}",
            "1:23: membership.profile: expected one of 'lan', 'wan', 'local' or 'fast', found 'slow'"
        ),
        (
            "log:\n  level: trace",
            "2:10: log.level: expected one of 'debug', 'info', 'warn' or 'error', found 'trace'"
        ),
        (
            "log:\n  format: xml",
            "2:11: log.format: expected one of 'text' or 'json', found 'xml'"
        ),
        (
            "local_node_id: \"\"",
            "1:16: local_node_id: expected a name of 1 to 255 bytes without control characters, found an empty string"
        ),
        (
            "cluster_name: \"\"",
            "1:15: cluster_name: expected a name of 1 to 255 bytes without control characters, found an empty string"
        ),
        (
            "local_address: localhost",
            "1:16: local_address: expected an address such as '10.0.0.1:7946' or '[::1]:7946', found 'localhost'; add a port"
        ),
        (
            "local_address: localhost:70000",
            "1:16: local_address: expected an address such as '10.0.0.1:7946' or '[::1]:7946', found 'localhost:70000'"
        ),
        (
            "seed_addrs:\n- a:1\n- b",
            "3:3: seed_addrs: expected an address such as '10.0.0.1:7946' or '[::1]:7946', found 'b'; add a port"
        ),
        (
            "seed_addrs: [\"0.0.0.0:7946\"]",
            "1:13: 0.0.0.0:7946 in seed_addrs is a wildcard; use the seed's own address"
        ),
        (
            "storage:\n  shard_count: 48",
            "2:16: storage.shard_count: expected a power of two from 1 to 16384, found '48'; the nearest are 32 and 64"
        ),
        (
            "storage:\n  max_value_mb: 100000",
            "2:17: storage.max_value_mb: expected a size from 1 to 512 MiB, found '100000'"
        ),
        (
            "resp:\n  bind_addr: 6379",
            "2:14: resp.bind_addr: expected 'off' or an address such as '10.0.0.1:7946' or '[::1]:7946', found '6379'; add a host, as in '127.0.0.1:6379'"
        ),
        (
            "resp:\n  max_clients: 0",
            "2:16: resp.max_clients: expected an integer from 1 to 1000000, found '0'"
        ),
        (
            "http:\n  bind_addr: on",
            "2:14: http.bind_addr: expected 'off' or an address such as '10.0.0.1:7946' or '[::1]:7946', found 'on'; add a port"
        ),
        (
            "http:\n  drain_delay: 61s",
            "2:16: http.drain_delay: expected a duration from 0 to 1m, found '61s'"
        ),
        (
            "local_address: 0.0.0.0:7946\ninsecure: true",
            "1:16: local_address (0.0.0.0:7946) is a wildcard, which peers cannot connect to; use this host's address, and put the wildcard in network.bind_addr"
        ),
        (
            "local_address: 127.0.0.1:0",
            "1:16: local_address (127.0.0.1:0) uses port 0, so local_node_id must be set"
        ),
        (
            "local_address: 10.0.0.1:7946",
            "1:16: local_address (10.0.0.1:7946) is not a loopback address, and peers are not authenticated: anyone who can connect could read and modify the cache; set network.secret_file or network.tls, or listen on 127.0.0.1, or set insecure to true if the network is trusted"
        ),
        (
            "resp:\n  bind_addr: 0.0.0.0:6379",
            "2:14: resp.bind_addr (0.0.0.0:6379) is not a loopback address, and clients are not authenticated: anyone who can connect could read and modify the cache; set resp.users_file, or listen on 127.0.0.1, or set insecure to true if the network is trusted"
        ),
        (
            "http:\n  bind_addr: \"[::]:7980\"",
            "2:14: http.bind_addr ([::]:7980) is not a loopback address, and no token is required: anyone who can connect could read and modify the cache; set http.token_file, or listen on 127.0.0.1, or set insecure to true if the network is trusted"
        ),
        (
            "resp:\n  bind_addr: 127.0.0.1:7946",
            "2:14: resp.bind_addr (127.0.0.1:7946) and local_address (127.0.0.1:7946, default) must have different ports"
        ),
        (
            "http:\n  bind_addr: 127.0.0.1:6379",
            "2:14: http.bind_addr (127.0.0.1:6379) and resp.bind_addr (127.0.0.1:6379, default) must have different ports"
        ),
        (
            "failure_timeout: 2s",
            "1:18: failure_timeout (2s) is longer than probe_interval (1s, default), but a probe must end before the next one begins"
        ),
        (
            "failure_timeout: 80ms",
            "1:18: failure_timeout (80ms) is shorter than membership.min_probe_timeout (100ms, default); raise the first or lower the second"
        ),
        (
            "probe_interval: 5s",
            "1:17: suspect_timeout (1s500ms, default) is shorter than probe_interval (5s), which leaves a suspected member no time to answer"
        ),
        (
            "gossip_interval: 5s",
            "1:18: gossip_interval (5s) is longer than suspect_timeout (1s500ms, default), so a suspected member could not refute in time"
        ),
        (
            "batch_window: 1s",
            "1:15: batch_window (1s) is not shorter than write_timeout (1s, default), so writes would fail before they are sent"
        ),
        (
            "membership:\n  hold_down: 1h",
            "2:14: membership.hold_down (1h) is longer than membership.max_hold_down (10m, default), its upper limit"
        ),
        (
            "network:\n  type: quic",
            "2:9: network.type (quic) is always encrypted: set network.secret_file or network.tls as well"
        ),
        (
            "network:\n  tls:\n    key_file: node.key",
            "3:15: network.tls.key_file (node.key) requires network.tls.ca_file and network.tls.certificate_file"
        ),
        (
            "storage:\n  max_memory_mb: 8",
            "2:18: storage.max_value_mb (16, default) does not fit into one of storage.shard_count (1, default) shards of storage.max_memory_mb (8); raise storage.max_memory_mb to 22, or lower storage.max_value_mb to 5"
        ),
        (
            "storage:\n  shard_count: 64",
            "2:16: storage.max_value_mb (16, default) does not fit into one of storage.shard_count (64) shards of storage.max_memory_mb (1024, default); set storage.shard_count to 32, or leave it out"
        ),
        (
            "otlp:\n  endpoint: http://user:planted@collector:4318",
            "2:13: otlp.endpoint: expected a URL that begins with http:// or https://, found a URL with credentials; put 'Authorization: Basic ...' in otlp.headers_file"
        ),
        (
            "http:\n  token_file: /nowhere/token",
            "2:15: http.token_file: the file '/nowhere/token' does not exist"
        ),
        (
            "http:\n  token_file: /tmp",
            "2:15: http.token_file: the file '/tmp' is not a regular file"
        ),
        (
            "http:\n  token_file: /dev/null",
            "2:15: http.token_file: the file '/dev/null' is not a regular file"
        ),
        (
            "network:\n  secret_file: /nowhere/secret",
            "2:16: network.secret_file: cannot use '/nowhere/secret': No such file or directory"
        ),
        (
            "network:\n  secret_file: /etc/hostname",
            "2:16: network.secret_file: the file '/etc/hostname' is world-readable; run 'chmod o= FILE'"
        ),
        (
            "network:\n  tls: {ca_file: /nowhere/ca, certificate_file: /nowhere/pem, key_file: /nowhere/key}",
            "2:18: network.tls.ca_file: cannot use '/nowhere/ca': No such file or directory"
        ),
        (
            "http:\n  h3:\n    bind_addr: 127.0.0.1:7980",
            "3:16: http.h3.bind_addr (127.0.0.1:7980) is always encrypted: set http.h3.certificate_file and http.h3.key_file as well"
        ),
        (
            "http:\n  h3: {bind_addr: \"127.0.0.1:7980\", certificate_file: /nowhere/pem, key_file: /nowhere/key}",
            "2:55: http.h3.certificate_file: the file '/nowhere/pem' does not exist"
        ),
    ]
}
