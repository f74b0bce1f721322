/// What `--help` prints: the settings that a cluster in production needs.
let shortHelpText = """
    Usage: gridcached [--config FILE] [--NAME VALUE]...
           gridcached check [--config FILE] [--NAME VALUE]...

    Run a GridCache node for Redis and memcached clients, or check its configuration.
    With no arguments, it runs as a single node on loopback.

    Example: one of three nodes. 'gridctl init' writes the files for such a cluster.
      gridcached --local-address 10.0.0.1:7946 --seed-addrs 10.0.0.2:7946,10.0.0.3:7946 \\
        --network-secret-file secret --resp-bind-addr :6379 --resp-users-file users.acl

    Cluster
      --local-node-id NAME            Unique and stable (default: host name and port)
      --local-address HOST:PORT       Where peers reach this node (127.0.0.1:7946)
      --seed-addrs HOST:PORT,...      Nodes to join; the same list serves all nodes
      --cluster-name NAME             The same on all nodes (gridcache)
      --zone NAME                     Replicas are spread over zones
      --replica-count N               Copies of each key; the same on all nodes (3)
      --min-initial-members N         Members to see before serving clients (1)
      --network-secret-file FILE      The secret that authenticates peers

    Memory
      --storage-max-memory-mb SIZE    The memory limit, such as 4GB (1024)
      --storage-eviction-policy NAME  Such as volatile-lru (default: evict any key)
      --snapshot-url URL              file:///folder or s3://bucket, for warm starts

    Clients and operators
      --resp-bind-addr HOST:PORT      The Redis port (127.0.0.1:6379)
      --resp-users-file FILE          Redis users and passwords, in ACL syntax
      --http-bind-addr HOST:PORT      Probes, metrics, dashboard (127.0.0.1:7980)
      --http-token-file FILE          The token for that port

    General
      --config FILE                   Read settings from a YAML or JSON file
      --help-all                      Print all settings and commands
      --version                       Print the version

    --resp-bind-addr is also the variable GRIDCACHE_RESP_BIND_ADDR, and the key
    resp.bind_addr in a file. Flags override variables, which override the file.

    """
