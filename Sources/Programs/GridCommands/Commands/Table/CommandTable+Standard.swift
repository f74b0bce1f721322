extension CommandTable {
    /// The commands of the sidecar.
    package static let standard = CommandTable(
        userCommands + connectionCommands + stringCommands + editingCommands + keyCommands + keyspaceCommands
            + expiryCommands
            + serverCommands + transactionCommands + scriptCommands + channelCommands + clusterCommands
            + collectionCommands + DumpCommands.specifications + BitCommands.specifications
            + ConditionalCommands.specifications + [
                WaitCommand.specification
            ])

    private static let collectionCommands: [CommandSpecification] =
        HashCommands.specifications + SetCommands.specifications + SortedSetCommands.specifications
        + ListCommands.specifications + Sorting.specifications + FieldExpiryCommands.specifications

    private static let userCommands: [CommandSpecification] = [
        .init("acl", arity: -2, subcommands: userSubcommands)
    ]

    private static let userSubcommands: [CommandSpecification] = [
        .init("acl|cat", arity: -2, .ofConnection, [], listClasses),
        .init("acl|getuser", arity: 3, [.administers, .ofConnection], [], describeUser),
        .init("acl|help", arity: 2, [.whileLoading, .whileStale], [], listSubcommands),
        .init("acl|list", arity: 2, [.administers, .ofConnection], [], listUsers),
        .init("acl|users", arity: 2, [.administers, .ofConnection], [], listUserNames),
        .init("acl|whoami", arity: 2, .ofConnection, [], tellUser),
    ]

    private static let connectionCommands: [CommandSpecification] = [
        .init(
            "auth", arity: -2, [.ofConnection, .isFast, .withoutAuthentication, .whileBusy], .connection, auth
        ),
        .init("client", arity: -2, subcommands: clientSubcommands),
        .init(
            "command", arity: -1, [.whileLoading, .whileStale], .connection, subcommands: commandSubcommands,
            describeAllCommands),
        .init("concern.get", arity: 1, [.ofConnection, .isFast], .connection, ConcernCommands.get),
        .init("concern.set", arity: 2, [.ofConnection, .isFast], .connection, ConcernCommands.set),
        .init("echo", arity: 2, [.whileLoading, .whileStale, .isFast], .connection, echo),
        .init(
            "hello", arity: -1, [.ofConnection, .isFast, .withoutAuthentication, .whileBusy], .connection,
            hello),
        .init("ping", arity: -1, [.isFast, .isForListeners], .connection, ping),
        .init(
            "quit", arity: -1,
            [.ofConnection, .isFast, .withoutAuthentication, .whileBusy, .isNeverQueued, .isForListeners],
            .connection, quit
        ),
        .init(
            "reset", arity: 1,
            [.ofConnection, .isFast, .withoutAuthentication, .whileBusy, .isNeverQueued, .isForListeners],
            .connection, reset),
        .init("select", arity: 2, [.whileLoading, .whileStale, .isFast], .connection, select),
    ]

    private static let clientSubcommands: [CommandSpecification] = [
        .init("client|caching", arity: 3, .ofConnection, .connection, clientCaching),
        .init("client|getname", arity: 2, .ofConnection, .connection, clientGetName),
        .init("client|getredir", arity: 2, .ofConnection, .connection, clientGetRedirection),
        .init("client|help", arity: 2, [.whileLoading, .whileStale], .connection, listSubcommands),
        .init("client|id", arity: 2, .ofConnection, .connection, clientID),
        .init("client|info", arity: 2, .ofConnection, .connection, clientInfo),
        .init("client|kill", arity: -3, [.administers, .ofConnection], .connection, clientKill),
        .init("client|list", arity: -2, [.administers, .ofConnection], .connection, clientList),
        .init("client|no-evict", arity: 3, [.administers, .ofConnection], .connection, clientSwitch),
        .init("client|no-touch", arity: 3, .ofConnection, .connection, clientSwitch),
        .init("client|pause", arity: -3, [.administers, .ofConnection], .connection, clientPause),
        .init("client|reply", arity: 3, .ofConnection, .connection, clientReply),
        .init("client|setinfo", arity: 4, .ofConnection, .connection, clientSetInfo),
        .init("client|setname", arity: 3, .ofConnection, .connection, clientSetName),
        .init("client|tracking", arity: -3, .ofConnection, .connection, clientTracking),
        .init("client|trackinginfo", arity: 2, .ofConnection, .connection, clientTrackingInfo),
        .init("client|unblock", arity: -3, [.administers, .ofConnection], .connection, clientUnblock),
        .init("client|unpause", arity: 2, [.administers, .ofConnection], .connection, clientUnpause),
    ]

    private static let commandSubcommands: [CommandSpecification] = [
        .init("command|count", arity: 2, [.whileLoading, .whileStale], .connection, countCommands),
        .init("command|docs", arity: -2, [.whileLoading, .whileStale], .connection, explainCommands),
        .init("command|getkeys", arity: -4, [.whileLoading, .whileStale], .connection, findKeys),
        .init("command|help", arity: 2, [.whileLoading, .whileStale], .connection, listSubcommands),
        .init("command|info", arity: -2, [.whileLoading, .whileStale], .connection, describeCommands),
        .init("command|list", arity: -2, [.whileLoading, .whileStale], .connection, listCommands),
    ]

    private static let stringCommands: [CommandSpecification] = [
        .init("get", arity: 2, [.readsOnly, .isFast], .string, keys: .one, keyed: get),
        .init("getdel", arity: 2, [.writes, .isFast], .string, keys: .one, keyed: getAndDelete),
        .init(
            "getex", arity: -2, [.writes, .isFast], .string, keys: .one, keyed: getAndExpire, refuseExpiry),
        .init("getset", arity: 3, [.writes, .needsMemory, .isFast], .string, keys: .one, keyed: getAndSet),
        .init("mget", arity: -2, [.readsOnly, .isFast], .string, keys: .all, keyed: getMany),
        .init("mset", arity: -3, [.writes, .needsMemory], .string, keys: .alternate, keyed: setMany),
        .init("msetnx", arity: -3, [.writes, .needsMemory], .string, keys: .alternate, setManyIfAbsent),
        .init("psetex", arity: 4, [.writes, .needsMemory], .string, keys: .one, keyed: setWithMilliseconds),
        .init("set", arity: -3, [.writes, .needsMemory], .string, keys: .one, keyed: set, setIfValueMatches),
        .init("setex", arity: 4, [.writes, .needsMemory], .string, keys: .one, keyed: setWithSeconds),
        .init("setnx", arity: 3, [.writes, .needsMemory, .isFast], .string, keys: .one, keyed: setIfAbsent),
        .init("strlen", arity: 2, [.readsOnly, .isFast], .string, keys: .one, keyed: countValueBytes),
        .init(
            "tag.invalidate", arity: -2, [.writes, .writesAnyKey, .notInScripts], .keyspace,
            TagCommands.invalidate),
        .init(
            "tag.set", arity: -5, [.writes, .needsMemory], .string, keys: .one, TagCommands.set
        ),
    ]

    private static let editingCommands: [CommandSpecification] = [
        .init("append", arity: 3, [.writes, .needsMemory, .isFast], .string, keys: .one, keyed: append),
        .init("decr", arity: 2, [.writes, .needsMemory, .isFast], .string, keys: .one, keyed: decrement),
        .init("decrby", arity: 3, [.writes, .needsMemory, .isFast], .string, keys: .one, keyed: decrementBy),
        .init("getrange", arity: 4, .readsOnly, .string, keys: .one, keyed: getRange),
        .init("incr", arity: 2, [.writes, .needsMemory, .isFast], .string, keys: .one, keyed: increment),
        .init("incrby", arity: 3, [.writes, .needsMemory, .isFast], .string, keys: .one, keyed: incrementBy),
        .init(
            "incrbyfloat", arity: 3, [.writes, .needsMemory, .isFast], .string, keys: .one,
            keyed: incrementByDecimal, refuseDecimal
        ),
        .init("setrange", arity: 4, [.writes, .needsMemory], .string, keys: .one, keyed: overwriteRange),
        .init("substr", arity: 4, .readsOnly, .string, keys: .one, keyed: getRange),
    ]

    private static let keyCommands: [CommandSpecification] = [
        .init("copy", arity: -3, [.writes, .needsMemory], .keyspace, keys: .two, copy),
        .init("del", arity: -2, .writes, .keyspace, keys: .all, keyed: delete),
        .init("exists", arity: -2, [.readsOnly, .isFast], .keyspace, keys: .all, keyed: countExisting),
        .init("memory", arity: -2, subcommands: memorySubcommands),
        .init("move", arity: 3, [.writes, .isFast], .keyspace, keys: .one, move),
        .init("object", arity: -2, subcommands: objectSubcommands),
        .init("rename", arity: 3, .writes, .keyspace, keys: .two, rename),
        .init("renamenx", arity: 3, [.writes, .isFast], .keyspace, keys: .two, renameIfAbsent),
        .init("touch", arity: -2, [.readsOnly, .isFast], .keyspace, keys: .all, keyed: countExisting),
        .init("type", arity: 2, [.readsOnly, .isFast], .keyspace, keys: .one, keyed: typeOfValue),
        .init("unlink", arity: -2, [.writes, .isFast], .keyspace, keys: .all, keyed: delete),
    ]

    private static let memorySubcommands: [CommandSpecification] = [
        .init("memory|help", arity: 2, [.whileLoading, .whileStale], [], listSubcommands),
        .init("memory|usage", arity: -3, .readsOnly, [], keys: .second, measureEntry),
    ]

    private static let objectSubcommands: [CommandSpecification] = [
        .init("object|encoding", arity: 3, .readsOnly, .keyspace, keys: .second, tellEncoding),
        .init("object|freq", arity: 3, .readsOnly, .keyspace, keys: .second, tellFrequency),
        .init("object|help", arity: 2, [.whileLoading, .whileStale], .keyspace, listSubcommands),
        .init("object|idletime", arity: 3, .readsOnly, .keyspace, keys: .second, tellIdleTime),
        .init("object|refcount", arity: 3, .readsOnly, .keyspace, keys: .second, countReferences),
    ]

    private static let keyspaceCommands: [CommandSpecification] = [
        .init("dbsize", arity: 1, [.readsOnly, .isFast], .keyspace, countEntries),
        .init("keys", arity: 2, .readsOnly, [.keyspace, .dangerous], listAllKeys),
        .init("randomkey", arity: 1, .readsOnly, .keyspace, drawKey),
        .init("scan", arity: -2, .readsOnly, .keyspace, scan),
    ]

    private static let expiryCommands: [CommandSpecification] = [
        .init("expire", arity: -3, [.writes, .isFast], .keyspace, keys: .one, keyed: expire),
        .init("expireat", arity: -3, [.writes, .isFast], .keyspace, keys: .one, keyed: expireAt),
        .init("expiretime", arity: 2, [.readsOnly, .isFast], .keyspace, keys: .one, keyed: expireTime),
        .init("persist", arity: 2, [.writes, .isFast], .keyspace, keys: .one, keyed: persist),
        .init("pexpire", arity: -3, [.writes, .isFast], .keyspace, keys: .one, keyed: expireInMilliseconds),
        .init(
            "pexpireat", arity: -3, [.writes, .isFast], .keyspace, keys: .one, keyed: expireAtMilliseconds),
        .init(
            "pexpiretime", arity: 2, [.readsOnly, .isFast], .keyspace, keys: .one,
            keyed: expireTimeInMilliseconds),
        .init(
            "pttl", arity: 2, [.readsOnly, .isFast], .keyspace, keys: .one, keyed: timeToLiveInMilliseconds),
        .init("ttl", arity: 2, [.readsOnly, .isFast], .keyspace, keys: .one, keyed: timeToLive),
    ]

    private static let serverCommands: [CommandSpecification] = [
        .init("config", arity: -2, subcommands: configSubcommands),
        .init("bgsave", arity: -1, [.administers, .notInScripts], [], SnapshotCommands.save),
        .init(
            "lastsave", arity: 1, [.whileLoading, .whileStale, .isFast], [.administration, .dangerous],
            SnapshotCommands.tellLatest),
        .init("flushall", arity: -1, .writes, [.keyspace, .dangerous], flush),
        .init("flushdb", arity: -1, .writes, [.keyspace, .dangerous], flushKeySpace),
        .init("latency", arity: -2, subcommands: latencySubcommands),
        .init("slowlog", arity: -2, subcommands: slowLogSubcommands),
        .init("info", arity: -1, [.whileLoading, .whileStale], .dangerous, info),
        .init("monitor", arity: 1, [.administers, .ofConnection], [], monitor),
        .init("role", arity: 1, [.ofConnection, .isFast], [.dangerous, .administration], tellRole),
        .init("time", arity: 1, [.whileLoading, .whileStale, .isFast], [], tellTime),
    ]

    private static let slowLogSubcommands: [CommandSpecification] = [
        .init("slowlog|get", arity: -2, [.administers, .whileLoading, .whileStale], [], tellSlowCommands),
        .init("slowlog|help", arity: 2, [.whileLoading, .whileStale], [], listSubcommands),
        .init("slowlog|len", arity: 2, [.administers, .whileLoading, .whileStale], [], countSlowCommands),
        .init("slowlog|reset", arity: 2, [.administers, .whileLoading, .whileStale], [], forgetSlowCommands),
    ]

    private static let latencySubcommands: [CommandSpecification] = [
        .init("latency|help", arity: 2, [.whileLoading, .whileStale], [], listSubcommands),
        .init("latency|history", arity: 3, [.administers, .ofConnection], [], tellLatencies),
        .init("latency|latest", arity: 2, [.administers, .ofConnection], [], tellLatestLatency),
        .init("latency|reset", arity: -2, [.administers, .ofConnection], [], forgetLatencies),
    ]

    private static let configSubcommands: [CommandSpecification] = [
        .init("config|get", arity: -3, [.administers, .ofConnection], [], listSettings),
        .init("config|help", arity: 2, [.whileLoading, .whileStale], [], listSubcommands),
        .init("config|resetstat", arity: 2, [.administers, .ofConnection], [], resetStatistics),
        .init("config|set", arity: -4, [.administers, .ofConnection], [], changeSettings),
    ]

    private static let transactionCommands: [CommandSpecification] = [
        .init(
            "discard", arity: 1, [.ofConnection, .isFast, .whileBusy, .isNeverQueued], .transaction, discard),
        .init("exec", arity: 1, [.ofConnection, .isNotLogged, .isNeverQueued], .transaction, execute),
        .init("multi", arity: 1, [.ofConnection, .isFast, .whileBusy, .isNeverQueued], .transaction, begin),
        .init("unwatch", arity: 1, [.ofConnection, .isFast, .whileBusy], .transaction, unwatch),
        .init(
            "watch", arity: -2, [.ofConnection, .isFast, .whileBusy, .isNeverQueued], .transaction,
            keys: .all,
            watch),
    ]

    private static let ofScripts: CommandFlags = [.notInScripts, .whileStale, .hasMovingKeys]

    private static let scriptCommands: [CommandSpecification] = [
        .init("eval", arity: -3, ofScripts, .scripting, keys: .ofScript, evaluate),
        .init("eval_ro", arity: -3, [.readsOnly, ofScripts], .scripting, keys: .ofScript, evaluate),
        .init("evalsha", arity: -3, ofScripts, .scripting, keys: .ofScript, evaluate),
        .init("evalsha_ro", arity: -3, [.readsOnly, ofScripts], .scripting, keys: .ofScript, evaluate),
        .init("script", arity: -2, subcommands: scriptSubcommands),
    ]

    private static let scriptSubcommands: [CommandSpecification] = [
        .init("script|exists", arity: -3, .notInScripts, .scripting, findScripts),
        .init("script|flush", arity: -2, .notInScripts, .scripting, forgetScripts),
        .init("script|help", arity: 2, [.whileLoading, .whileStale], .scripting, listSubcommands),
        .init("script|kill", arity: 2, [.notInScripts, .whileBusy], .scripting, killScript),
        .init("script|load", arity: 3, [.notInScripts, .whileStale], .scripting, loadScript),
    ]

    /// The flags of the commands that subscribe and unsubscribe.
    private static let ofListeners: CommandFlags = [.ofChannels, .ofConnection, .isForListeners]

    private static let aboutChannels: CommandFlags = [.ofChannels, .whileLoading, .whileStale]

    private static let channelCommands: [CommandSpecification] = [
        .init("psubscribe", arity: -2, ofListeners, [], subscribe(to: .pattern)),
        .init("publish", arity: 3, [aboutChannels, .isFast], [], publish),
        .init("pubsub", arity: -2, subcommands: channelSubcommands),
        .init("punsubscribe", arity: -1, ofListeners, [], unsubscribe(from: .pattern)),
        .init("spublish", arity: 3, [aboutChannels, .isFast], [], keys: .shardChannel, publish),
        .init("ssubscribe", arity: -2, ofListeners, [], keys: .shardChannels, subscribe(to: .shardChannel)),
        .init("subscribe", arity: -2, ofListeners, [], subscribe(to: .channel)),
        .init(
            "sunsubscribe", arity: -1, ofListeners, [], keys: .shardChannels, unsubscribe(from: .shardChannel)
        ),
        .init("unsubscribe", arity: -1, ofListeners, [], unsubscribe(from: .channel)),
    ]

    private static let channelSubcommands: [CommandSpecification] = [
        .init("pubsub|channels", arity: -2, aboutChannels, [], listChannels(of: .channel)),
        .init("pubsub|help", arity: 2, [.whileLoading, .whileStale], [], listSubcommands),
        .init("pubsub|numpat", arity: 2, aboutChannels, [], countPatterns),
        .init("pubsub|numsub", arity: -2, aboutChannels, [], countListeners(of: .channel)),
        .init("pubsub|shardchannels", arity: -2, aboutChannels, [], listChannels(of: .shardChannel)),
        .init("pubsub|shardnumsub", arity: -2, aboutChannels, [], countListeners(of: .shardChannel)),
    ]

    private static let clusterCommands: [CommandSpecification] = [
        .init("asking", arity: 1, .isFast, .connection, acceptRouting),
        .init("cluster", arity: -2, subcommands: clusterSubcommands),
        .init("readonly", arity: 1, [.whileLoading, .whileStale, .isFast], .connection, acceptRouting),
        .init("readwrite", arity: 1, [.whileLoading, .whileStale, .isFast], .connection, acceptRouting),
    ]

    private static let clusterSubcommands: [CommandSpecification] = [
        .init("cluster|countkeysinslot", arity: 3, .whileStale, [], countKeysInSlot),
        .init("cluster|help", arity: 2, [.whileLoading, .whileStale], [], listSubcommands),
        .init("cluster|info", arity: 2, .whileStale, [], summarizeCluster),
        .init("cluster|keyslot", arity: 3, .whileStale, [], tellKeySlot),
        .init("cluster|myid", arity: 2, .whileStale, [], tellNodeID),
        .init("cluster|myshardid", arity: 2, [.whileLoading, .whileStale], [], tellShardID),
        .init("cluster|nodes", arity: 2, .whileStale, [], tellNodes),
        .init("cluster|shards", arity: 2, .whileStale, [], tellShards),
        .init("cluster|slots", arity: 2, .whileStale, [], tellSlots),
    ]
}
