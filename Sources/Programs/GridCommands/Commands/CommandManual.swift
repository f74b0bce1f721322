/// What people are told of a command.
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
        get key: Returns the value of a key.
        getdel key: Returns a value and deletes the key.
        getex key [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | PERSIST]: Returns a value and changes its expiry.
        getrange key start end: Returns a substring of a value.
        getset key value: Sets a value and returns the previous one.
        incr key: Increments an integer by one.
        incrby key number: Increments an integer by a number.
        incrbyfloat key decimal: Increments a number by a decimal, in exact arithmetic.
        mget key …: Returns the values of several keys, read concurrently.
        mset (key value) …: Sets several keys, written concurrently.
        msetnx (key value) …: Sets several keys only if none of them exists.
        psetex key milliseconds value: Sets a value with a TTL in milliseconds.
        set key value [NX | XX | IFEQ value] [GET] [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | KEEPTTL]: Sets the value of a key.
        setex key seconds value: Sets a value with a TTL in seconds.
        setnx key value: Sets a value only if the key does not exist.
        setrange key offset value: Overwrites part of a value.
        strlen key: Returns the length of a value in bytes.
        tag.invalidate tag …: Invalidates all entries with these tags, in all databases.
        tag.set key value [NX | XX] [GET] [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | KEEPTTL] TAGS tag …: Sets a value with up to 32 tags.
        substr key start end: Alias of GETRANGE.
        # generic
        copy key newkey [DB index] [REPLACE]: Copies a value to another key.
        del key …: Deletes keys.
        exists key …: Counts the given keys that exist.
        expire key seconds [NX | XX | GT | LT]: Sets a key's TTL in seconds.
        expireat key seconds [NX | XX | GT | LT]: Sets a key's expiry as a Unix time in seconds.
        expiretime key: Returns a key's expiry as a Unix time in seconds.
        keys pattern: Lists matching keys across the cluster, if it has few keys.
        move key index: Moves a key to another database.
        object: Commands that inspect a key.
        object|encoding key: Returns the encoding that Redis would use for the value.
        object|freq key: Returns an error, because access frequency is not tracked per key.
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
        scan cursor [MATCH pattern] [COUNT count] [TYPE type]: Iterates over the keys of the whole cluster.
        touch key …: Marks keys as used and counts those that exist.
        ttl key: Returns a key's remaining TTL in seconds.
        type key: Returns the type of a key, string or none.
        unlink key …: Alias of DEL.
        # connection
        auth [user] password: Authenticates the connection.
        client: Commands for this node's client connections.
        client|caching (YES | NO): Overrides tracking for the next read.
        client|getname: Returns the connection's name.
        client|getredir: Returns 0 while tracking is on, otherwise -1.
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
        client|unblock id [TIMEOUT | ERROR]: Returns 0, because no command blocks.
        client|unpause: Resumes paused clients.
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
        role: Returns master on every node.
        slowlog: Slow log commands.
        slowlog|get [count]: Returns the latest slow log entries.
        slowlog|len: Returns the number of slow log entries.
        slowlog|reset: Clears the slow log.
        time: Returns this node's time.
        # transactions
        discard: Discards the commands queued since MULTI.
        exec: Executes the queued commands, atomically if their keys are in one slot.
        multi: Starts a transaction.
        unwatch: Stops watching all keys.
        watch key …: Makes EXEC abort if one of the keys changes.
        # scripting
        eval script count [key …] [argument …]: Runs a Lua script on keys of one slot.
        eval_ro script count [key …] [argument …]: Runs a read-only Lua script.
        evalsha digest count [key …] [argument …]: Runs a script from this node's script cache.
        evalsha_ro digest count [key …] [argument …]: Runs a read-only script from this node's script cache.
        script: Commands for this node's script cache.
        script|exists digest …: Checks whether scripts are cached.
        script|flush [ASYNC | SYNC]: Clears the script cache.
        script|kill: Returns an error, because scripts are bounded and end on their own.
        script|load script: Caches a script and returns its SHA-1 digest.
        # pubsub
        psubscribe pattern …: Subscribes to channels that match patterns.
        publish channel message: Sends a message to subscribers on all nodes, at most once.
        pubsub: Commands that inspect this node's subscriptions.
        pubsub|channels [pattern]: Lists the channels with subscribers.
        pubsub|numpat: Returns the number of subscribed patterns.
        pubsub|numsub [channel …]: Returns the number of subscribers per channel.
        punsubscribe [pattern …]: Unsubscribes from patterns.
        subscribe channel …: Subscribes to channels.
        unsubscribe [channel …]: Unsubscribes from channels.
        # cluster
        asking: Accepted, without effect.
        cluster: Cluster topology commands.
        cluster|info: Returns the state of the cluster.
        cluster|keyslot key: Returns the slot of a key.
        cluster|myid: Returns this node's ID.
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
