/// The documentation of a command, for `COMMAND DOCS`.
struct CommandManual {
    let group: Substring
    /// The arguments, as ``CommandSyntax`` reads them.
    let notation: Substring
    let summary: Substring

    /// The manual of a command or subcommand.
    static func of(_ command: CommandSpecification) -> CommandManual? {
        guard command.lastName == "help" else { return all[command.name[...]] }
        return all[command.name.prefix { $0 != "|" }].map {
            CommandManual(group: $0.group, notation: "", summary: "Lists the subcommands.")
        }
    }

    private static let all: [Substring: CommandManual] = {
        var (manuals, group) = ([Substring: CommandManual](), Substring())
        for line in text.split(separator: "\n") {
            guard let colon = line.firstIndex(of: ":") else {
                group = line.dropFirst(2)
                continue
            }
            let name = line[..<colon].prefix { $0 != " " }
            manuals[name] = CommandManual(
                group: group, notation: line[name.endIndex..<colon], summary: line[colon...].dropFirst(2))
        }
        return manuals
    }()

    private static let text = """
        # string
        append key value: Appends bytes to a value.
        decr key: Decrements an integer by one.
        decrby key number: Decrements an integer by a number.
        delex key [IFEQ value | IFNE value | IFDEQ digest | IFDNE digest]: Deletes a key if its value meets a condition.
        delifeq key value: Deletes a key if it has this value.
        digest key: Returns the XXH3 hash of a value.
        get key: Returns the value of a key.
        getdel key: Returns a value and deletes the key.
        getex key [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | PERSIST]: Returns a value and changes its expiry.
        getrange key start end: Returns a substring of a value.
        getset key value: Sets a value and returns the previous one.
        incr key: Increments an integer by one.
        incrby key number: Increments an integer by a number.
        incrbyfloat key decimal: Increments a number by a decimal, in exact arithmetic.
        mget key …: Returns the values of several keys.
        mset (key value) …: Sets several keys atomically.
        msetex count (key value) … [NX | XX] [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | KEEPTTL]: Sets several keys with a TTL.
        msetnx (key value) …: Sets several keys only if none of them exists.
        psetex key milliseconds value: Sets a value with a TTL in milliseconds.
        set key value [NX | XX | IFEQ value | IFNE value | IFDEQ digest | IFDNE digest] [GET] [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | KEEPTTL]: Sets the value of a key.
        setex key seconds value: Sets a value with a TTL in seconds.
        setnx key value: Sets a value only if the key does not exist.
        setrange key offset value: Overwrites part of a value.
        strlen key: Returns the length of a value in bytes.
        tag.dump key: Returns the result of DUMP, the TTL in milliseconds, and the tags in the form that RESTORE takes.
        tag.invalidate tag …: Invalidates all entries with these tags, in all databases.
        tag.set key value [NX | XX] [GET] [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | KEEPTTL] TAGS tag …: Sets a value with up to 32 tags.
        substr key start end: Alias of GETRANGE.
        # generic
        sort key [BY pattern] [LIMIT offset count] [GET pattern] [DESC] [ALPHA] [STORE newkey]: Sorts elements.
        sort_ro key [BY pattern] [LIMIT offset count] [GET pattern] [DESC] [ALPHA]: Sorts elements without storing them.
        copy key newkey [DB index] [REPLACE]: Copies a value to another key.
        del key …: Deletes keys.
        dump key: Returns a value in the serialization format of Redis.
        exists key …: Counts the given keys that exist.
        expire key seconds [NX | XX | GT | LT]: Sets a key's TTL in seconds.
        expireat key seconds [NX | XX | GT | LT]: Sets a key's expiry as a Unix time in seconds.
        expiretime key: Returns a key's expiry as a Unix time in seconds.
        keys pattern: Lists matching keys across the cluster, if it has few keys.
        move key index: Moves a key to another database.
        object: Commands that inspect a key.
        object|encoding key: Returns the encoding that Redis would use for the value.
        object|freq key: Returns how often a hot key is read, on a logarithmic scale up to 255; 0 for any other key.
        object|idletime key: Returns the seconds since a key was written.
        object|refcount key: Always returns 1.
        persist key: Removes a key's expiry.
        pexpire key milliseconds [NX | XX | GT | LT]: Sets a key's TTL in milliseconds.
        pexpireat key milliseconds [NX | XX | GT | LT]: Sets a key's expiry as a Unix time in milliseconds.
        pexpiretime key: Returns a key's expiry as a Unix time in milliseconds.
        pttl key: Returns a key's remaining TTL in milliseconds.
        randomkey: Returns a random key.
        rename key newkey: Renames a key.
        renamenx key newkey: Renames a key only if the new key does not exist.
        restore key milliseconds payload [REPLACE] [ABSTTL] [IDLETIME seconds | FREQ number] [TAGS serialized]: Creates a key from the result of DUMP.
        restore-asking key milliseconds payload [REPLACE] [ABSTTL] [IDLETIME seconds | FREQ number]: RESTORE, as a node of Redis Cluster sends it.
        scan cursor [MATCH pattern] [COUNT count] [TYPE type]: Iterates over the keys of the whole cluster.
        touch key …: Marks keys as used and counts those that exist.
        ttl key: Returns a key's remaining TTL in seconds.
        type key: Returns the type of a key, or none.
        unlink key …: Alias of DEL.
        wait count milliseconds: Waits until earlier writes are replicated, and returns the number of replicas.
        # connection
        auth [user] password: Authenticates the connection.
        client: Commands for this node's client connections.
        client|caching (YES | NO): Overrides tracking for the next read.
        client|getname: Returns the connection's name.
        client|getredir: Returns the ID of the redirect target, 0 without one, and -1 while tracking is off.
        client|id: Returns the connection's ID.
        client|info: Describes this connection.
        client|kill (ID id | TYPE type | USER user | ADDR address | LADDR address | MAXAGE seconds | SKIPME (YES | NO)) …: Closes connections.
        client|list [TYPE type | ID id …]: Lists this node's connections.
        client|no-evict (ON | OFF): Accepted, without effect.
        client|no-touch (ON | OFF): Accepted, without effect.
        client|pause milliseconds [WRITE | ALL]: Pauses this node's clients.
        client|reply (ON | OFF | SKIP): Turns replies on or off.
        client|setinfo (LIB-NAME name | LIB-VER version): Sets the client library's name or version.
        client|setname name: Sets the connection's name.
        client|tracking (ON | OFF) [REDIRECT id] [BCAST] [PREFIX prefix] [OPTIN] [OPTOUT] [NOLOOP]: Turns invalidation messages for client-side caching on or off.
        client|trackinginfo: Returns the connection's tracking settings.
        client|unblock id [TIMEOUT | ERROR]: Ends the blocking command of a connection to this node.
        client|unpause: Resumes paused clients.
        concern.get: Returns the connection's write concern.
        concern.set (LOCAL | ONE | QUORUM | ALL | DEFAULT): Sets the connection's write concern.
        echo message: Returns the message.
        hello [number [AUTH user password] [SETNAME name]]: Selects the protocol version and describes the node.
        ping [message]: Returns PONG or the message.
        quit: Closes the connection.
        reset: Resets the connection to its initial state.
        select index: Selects one of the 16 logical databases.
        # server
        acl: Access control commands.
        acl|cat [class]: Lists the command categories, or the commands in one.
        acl|getuser user: Returns a user's permissions.
        acl|list: Lists the users with their rules.
        acl|users: Lists the user names.
        acl|whoami: Returns the connection's user name.
        command: Returns details of all commands.
        command|count: Returns the number of commands.
        command|docs [command …]: Returns the documentation of commands.
        command|getkeys command [argument …]: Extracts the keys from a command.
        command|info [command …]: Returns details of commands.
        command|list [FILTERBY (MODULE name | ACLCAT class | PATTERN pattern)]: Lists command names.
        config: Commands for this node's settings.
        config|get pattern …: Returns the values of settings.
        config|resetstat: Resets the statistics of INFO.
        config|set (name value) …: Changes settings atomically.
        bgsave [SCHEDULE]: Saves a snapshot of the cluster in the background.
        dbsize: Returns the approximate number of keys in the cluster.
        flushall [ASYNC | SYNC]: Deletes all keys of the cluster.
        lastsave: Returns the Unix time at which the latest snapshot was completed, or else the node started.
        flushdb [ASYNC | SYNC]: Deletes all keys of the selected database.
        info [section …]: Returns information and statistics about this node.
        latency: Latency monitoring commands.
        latency|history event: Returns an event's latency samples, one per second at most.
        latency|latest: Returns the latest and the maximum latency of each event.
        latency|reset [event …]: Clears latency samples.
        memory: Memory diagnostics commands.
        memory|usage key [SAMPLES count]: Estimates an entry's memory usage in bytes.
        monitor: Streams the commands that this node receives.
        role: Returns master, or slave on the replica port.
        slowlog: Slow log commands.
        slowlog|get [count]: Returns the latest slow log entries.
        slowlog|len: Returns the number of slow log entries.
        slowlog|reset: Clears the slow log.
        time: Returns this node's time.
        # transactions
        discard: Discards the commands queued since MULTI.
        exec: Executes the queued commands as a transaction.
        multi: Starts a transaction.
        unwatch: Stops watching all keys.
        watch key …: Makes EXEC abort if one of the keys changes.
        # hash
        hdel key field …: Removes fields.
        hexists key field: Checks whether a field exists.
        hexpire key seconds [NX | XX | GT | LT] FIELDS count field …: Sets a TTL in seconds on fields.
        hexpireat key seconds [NX | XX | GT | LT] FIELDS count field …: Sets when fields expire, in seconds since 1970.
        hexpiretime key FIELDS count field …: Returns when fields expire, in seconds since 1970.
        hget key field: Returns the value of a field.
        hgetall key: Returns all fields and values.
        hgetdel key FIELDS count field …: Returns the values of fields and deletes them.
        hgetex key [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | PERSIST] FIELDS count field …: Returns the values of fields and changes their expiry.
        hincrby key field number: Increments the integer in a field.
        hincrbyfloat key field decimal: Increments the number in a field, in exact arithmetic.
        hkeys key: Returns all fields.
        hlen key: Returns the number of fields.
        hmget key field …: Returns the values of several fields.
        hmset key (field value) …: Alias of HSET that replies OK.
        hpersist key FIELDS count field …: Removes the TTLs of fields.
        hpexpire key milliseconds [NX | XX | GT | LT] FIELDS count field …: Sets a TTL in milliseconds on fields.
        hpexpireat key milliseconds [NX | XX | GT | LT] FIELDS count field …: Sets when fields expire, in milliseconds since 1970.
        hpexpiretime key FIELDS count field …: Returns when fields expire, in milliseconds since 1970.
        hpttl key FIELDS count field …: Returns the TTLs of fields in milliseconds.
        hrandfield key [count [WITHVALUES]]: Returns random fields.
        hscan key cursor [MATCH pattern] [COUNT count] [NOVALUES]: Iterates over the fields.
        hset key (field value) …: Sets fields.
        hsetex key [NX | XX] [FNX | FXX] [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | KEEPTTL] FIELDS count (field value) …: Sets fields with a TTL.
        hsetnx key field value: Sets a field only if it does not exist.
        hstrlen key field: Returns the length of a field's value in bytes.
        httl key FIELDS count field …: Returns the TTLs of fields in seconds.
        hvals key: Returns all values.
        # set
        sadd key member …: Adds members.
        scard key: Returns the number of members.
        sdiff key …: Returns the members of the first set that no other has.
        sdiffstore newkey key …: Stores the difference of sets.
        sinter key …: Returns the intersection of sets.
        sintercard count key … [LIMIT number]: Counts the intersection of sets.
        sinterstore newkey key …: Stores the intersection of sets.
        sismember key member: Checks whether a member exists.
        smembers key: Returns all members.
        smismember key member …: Checks several members.
        smove key newkey member: Moves a member to another set.
        spop key [count]: Removes and returns random members.
        srandmember key [count]: Returns random members.
        srem key member …: Removes members.
        sscan key cursor [MATCH pattern] [COUNT count]: Iterates over the members.
        sunion key …: Returns the union of sets.
        sunionstore newkey key …: Stores the union of sets.
        # sorted-set
        bzmpop timeout count key … (MIN | MAX) [COUNT number]: ZMPOP that waits for a member.
        bzpopmax key … timeout: ZPOPMAX that waits for a member.
        bzpopmin key … timeout: ZPOPMIN that waits for a member.
        zadd key [NX | XX] [GT | LT] [CH] [INCR] (score member) …: Adds members or changes their scores.
        zcard key: Returns the number of members.
        zcount key min max: Counts the members in a score range.
        zdiff count key … [WITHSCORES]: Returns the difference of sorted sets.
        zdiffstore newkey count key …: Stores the difference of sorted sets.
        zincrby key decimal member: Increments a score.
        zinter count key … [WEIGHTS weight …] [AGGREGATE (SUM | MIN | MAX)] [WITHSCORES]: Returns the intersection of sorted sets.
        zintercard count key … [LIMIT number]: Counts the intersection of sorted sets.
        zinterstore newkey count key … [WEIGHTS weight …] [AGGREGATE (SUM | MIN | MAX)]: Stores the intersection of sorted sets.
        zlexcount key min max: Counts the members in a lexicographic range.
        zmpop count key … (MIN | MAX) [COUNT number]: Pops from the first sorted set that has members.
        zmscore key member …: Returns several scores.
        zpopmax key [count]: Removes and returns the members with the highest scores.
        zpopmin key [count]: Removes and returns the members with the lowest scores.
        zrandmember key [count [WITHSCORES]]: Returns random members.
        zrange key min max [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES]: Returns a range of members.
        zrangebylex key min max [LIMIT offset count]: Returns a lexicographic range.
        zrangebyscore key min max [WITHSCORES] [LIMIT offset count]: Returns a score range.
        zrangestore newkey key min max [BYSCORE | BYLEX] [REV] [LIMIT offset count]: Stores a range of members.
        zrank key member [WITHSCORE]: Returns a member's rank from the lowest score.
        zrem key member …: Removes members.
        zremrangebylex key min max: Removes a lexicographic range.
        zremrangebyrank key start end: Removes a range of ranks.
        zremrangebyscore key min max: Removes a score range.
        zrevrange key start end [WITHSCORES]: Returns a range of ranks from the highest score.
        zrevrangebylex key max min [LIMIT offset count]: Returns a lexicographic range in descending order.
        zrevrangebyscore key max min [WITHSCORES] [LIMIT offset count]: Returns a score range in descending order.
        zrevrank key member [WITHSCORE]: Returns a member's rank from the highest score.
        zscan key cursor [MATCH pattern] [COUNT count]: Iterates over the members.
        zscore key member: Returns a score.
        zunion count key … [WEIGHTS weight …] [AGGREGATE (SUM | MIN | MAX)] [WITHSCORES]: Returns the union of sorted sets.
        zunionstore newkey count key … [WEIGHTS weight …] [AGGREGATE (SUM | MIN | MAX)]: Stores the union of sorted sets.
        # list
        blmove key newkey (LEFT | RIGHT) (LEFT | RIGHT) timeout: LMOVE that waits for an element.
        blmpop timeout count key … (LEFT | RIGHT) [COUNT number]: LMPOP that waits for an element.
        blpop key … timeout: LPOP that waits for an element.
        brpop key … timeout: RPOP that waits for an element.
        brpoplpush key newkey timeout: RPOPLPUSH that waits for an element.
        lindex key index: Returns the element at an index.
        linsert key (BEFORE | AFTER) pivot element: Inserts an element beside another.
        llen key: Returns the length of a list.
        lmove key newkey (LEFT | RIGHT) (LEFT | RIGHT): Moves an element to another list.
        lmpop count key … (LEFT | RIGHT) [COUNT number]: Pops from the first list that has elements.
        lpop key [count]: Removes and returns the first elements.
        lpos key element [RANK number] [COUNT count] [MAXLEN length]: Returns the indices of an element.
        lpush key element …: Prepends elements.
        lpushx key element …: Prepends elements only if the list exists.
        lrange key start end: Returns a range of elements.
        lrem key count element: Removes occurrences of an element.
        lset key index element: Replaces the element at an index.
        ltrim key start end: Keeps only a range of elements.
        rpop key [count]: Removes and returns the last elements.
        rpoplpush key newkey: Moves the last element to the front of another list.
        rpush key element …: Appends elements.
        rpushx key element …: Appends elements only if the list exists.
        # scripting
        eval script count [key …] [argument …]: Runs a Lua script.
        eval_ro script count [key …] [argument …]: Runs a read-only Lua script.
        evalsha digest count [key …] [argument …]: Runs a script from this node's script cache.
        evalsha_ro digest count [key …] [argument …]: Runs a read-only script from this node's script cache.
        script: Commands for this node's script cache.
        script|exists digest …: Checks whether scripts are cached.
        script|flush [ASYNC | SYNC]: Clears the script cache.
        script|kill: Returns an error, because scripts are bounded and end on their own.
        script|load script: Caches a script and returns its SHA-1 digest.
        # bitmap
        bitcount key [start end [BYTE | BIT]]: Counts the bits that are 1.
        bitfield key [GET type offset | SET type offset number | INCRBY type offset number | OVERFLOW (WRAP | SAT | FAIL)] …: Reads and changes integers at any bit offsets.
        bitfield_ro key [GET type offset] …: Reads integers at any bit offsets.
        bitop (AND | OR | XOR | NOT) newkey key …: Stores a bitwise combination of strings.
        bitpos key bit [start [end [BYTE | BIT]]]: Finds the first bit that is 1, or 0.
        getbit key offset: Returns one bit.
        setbit key offset bit: Sets one bit and returns the previous one.
        # pubsub
        psubscribe pattern …: Subscribes to channels that match patterns.
        publish channel message: Sends a message to subscribers on all nodes, at most once.
        pubsub: Commands that inspect subscriptions.
        pubsub|channels [pattern]: Lists the channels with subscribers.
        pubsub|numpat: Returns the number of subscribed patterns.
        pubsub|numsub [channel …]: Returns the number of subscribers per channel.
        pubsub|shardchannels [pattern]: Lists the shard channels with subscribers.
        pubsub|shardnumsub [channel …]: Returns the number of subscribers per shard channel.
        spublish channel message: Sends a message to the subscribers of a shard channel on all nodes, at most once.
        ssubscribe channel …: Subscribes to shard channels.
        sunsubscribe [channel …]: Unsubscribes from shard channels.
        punsubscribe [pattern …]: Unsubscribes from patterns.
        subscribe channel …: Subscribes to channels.
        unsubscribe [channel …]: Unsubscribes from channels.
        # cluster
        asking: Accepted, without effect.
        cluster: Cluster topology commands.
        cluster|countkeysinslot slot: Returns the number of keys in a slot.
        cluster|info: Returns the state of the cluster.
        cluster|keyslot key: Returns the slot of a key.
        cluster|myid: Returns this node's ID.
        cluster|myshardid: Returns the ID of this node's shard.
        cluster|nodes: Lists the nodes and their slots as text.
        cluster|shards: Lists the nodes and their slots.
        cluster|slots: Lists the slot ranges and their nodes.
        readonly: Accepted, without effect.
        readwrite: Accepted, without effect.
        """
}

extension RESPWriter {
    /// Writes the reply of `COMMAND DOCS`.
    mutating func writeManuals(of commands: [CommandSpecification]) {
        let pairs = commands.compactMap { command in CommandManual.of(command).map { (command, $0) } }
        beginMap(count: pairs.count)
        for (command, manual) in pairs {
            let arguments = CommandSyntax.arguments(manual.notation)
            writeBulk(command.name)
            beginMap(count: 2 + [arguments.isEmpty, command.subcommands.isEmpty].count { !$0 })
            for text in ["summary", manual.summary, "group", manual.group] { writeBulk(String(text)) }
            if !arguments.isEmpty { CommandSyntax.write(arguments, to: &self) }
            guard !command.subcommands.isEmpty else { continue }
            writeBulk("subcommands")
            writeManuals(of: command.subcommands)
        }
    }
}
