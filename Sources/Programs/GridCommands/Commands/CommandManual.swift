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
            CommandManual(group: $0.group, notation: "", summary: "Names the subcommands.")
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
        append key value: Adds bytes to the end of a value.
        decr key: Counts down by one.
        decrby key number: Counts down by a number.
        get key: Reads a value.
        getdel key: Reads a value and deletes it.
        getex key [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | PERSIST]: Reads a value and changes its expiry.
        getrange key start end: Reads a part of a value.
        getset key value: Stores a value and tells the one before.
        incr key: Counts up by one.
        incrby key number: Counts up by a number.
        incrbyfloat key decimal: Adds a decimal fraction, exactly.
        mget key …: Reads several values, side by side.
        mset (key value) …: Stores several values, side by side.
        msetnx (key value) …: Stores several values unless one of the keys has one.
        psetex key milliseconds value: Stores a value for so many milliseconds.
        set key value [NX | XX | IFEQ value] [GET] [EX seconds | PX milliseconds | EXAT seconds | PXAT milliseconds | KEEPTTL]: Stores a value.
        setex key seconds value: Stores a value for so many seconds.
        setnx key value: Stores a value unless there is one.
        setrange key offset value: Writes over a part of a value.
        strlen key: Tells how many bytes a value has.
        substr key start end: The same as GETRANGE.
        # generic
        copy key newkey [DB index] [REPLACE]: Stores the value under another key, too.
        del key …: Deletes values.
        exists key …: Counts the keys that have a value.
        expire key seconds [NX | XX | GT | LT]: Lets a value live for so many seconds.
        expireat key seconds [NX | XX | GT | LT]: Lets a value live until a second since 1970.
        expiretime key: Tells in which second since 1970 a value expires.
        keys pattern: Lists keys of the whole cluster, if it has few.
        move key index: Moves a value to another key space.
        object: How a value is kept.
        object|encoding key: Tells how Redis would keep the value.
        object|freq key: An error, because uses are not counted for each key.
        object|idletime key: Tells the seconds since a key was written.
        object|refcount key: Always one.
        persist key: Lets a value live for ever.
        pexpire key milliseconds [NX | XX | GT | LT]: Lets a value live for so many milliseconds.
        pexpireat key milliseconds [NX | XX | GT | LT]: Lets a value live until a millisecond since 1970.
        pexpiretime key: Tells in which millisecond since 1970 a value expires.
        pttl key: Tells how many milliseconds a value has left.
        randomkey: Names any key.
        rename key newkey: Moves a value to another key.
        renamenx key newkey: Moves a value to a key that has none.
        scan cursor [MATCH pattern] [COUNT count] [TYPE type]: Lists some more keys of the whole cluster.
        touch key …: Marks values as used, and counts them.
        ttl key: Tells how many seconds a value has left.
        type key: Says string, or none.
        unlink key …: The same as DEL.
        # connection
        auth [user] password: Says who the client is.
        client: This connection and the others of the node.
        client|caching (YES | NO): Makes an exception from tracking for the next read.
        client|getname: Tells the name of this connection.
        client|getredir: Says 0 while keys are tracked, and otherwise -1.
        client|id: Tells the number of this connection.
        client|info: Describes this connection.
        client|kill (ID id | TYPE type | USER user | ADDR address | LADDR address | MAXAGE seconds | SKIPME (YES | NO)) …: Ends connections.
        client|list [TYPE type | ID id …]: Describes the connections of this node.
        client|no-evict (ON | OFF): Accepted, without effect.
        client|no-touch (ON | OFF): Accepted, without effect.
        client|pause milliseconds [WRITE | ALL]: Lets the clients of this node wait.
        client|reply (ON | OFF | SKIP): Says whether commands are answered.
        client|setinfo (LIB-NAME name | LIB-VER version): Names the library of the client.
        client|setname name: Names this connection.
        client|tracking (ON | OFF) [REDIRECT id] [BCAST] [PREFIX prefix] [OPTIN] [OPTOUT] [NOLOOP]: Asks to be told when keys change that were read.
        client|trackinginfo: Tells how keys are tracked.
        client|unblock id [TIMEOUT | ERROR]: Says 0, because no command blocks.
        client|unpause: Ends a pause.
        echo message: Says the same back.
        hello [number [AUTH user password] [SETNAME name]]: Chooses the version of the protocol, and describes the node.
        ping [message]: Asks for a sign of life.
        quit: Ends this connection.
        reset: Makes this connection as it was when it began.
        select index: Chooses one of sixteen key spaces.
        # server
        acl: The users.
        acl|cat [class]: Lists the classes of commands, or the commands of one.
        acl|getuser user: Tells what a user may do.
        acl|list: Lists the users with their rules.
        acl|users: Names the users.
        acl|whoami: Names the user of this connection.
        command: Describes all commands for programs.
        command|count: Counts the commands.
        command|docs [command …]: Explains commands to people.
        command|getkeys command [argument …]: Tells which arguments are keys.
        command|info [command …]: Describes commands for programs.
        command|list [FILTERBY (MODULE name | ACLCAT class | PATTERN pattern)]: Names commands.
        config: The settings of this node.
        config|get pattern …: Tells settings.
        config|resetstat: Lets INFO count from zero.
        config|set (name value) …: Changes settings, all or none.
        dbsize: Tells about how many keys the cluster has.
        flushall [ASYNC | SYNC]: Deletes all keys of the cluster.
        flushdb [ASYNC | SYNC]: Deletes all keys of the selected key space.
        info [section …]: Tells how this node is.
        latency: How long slow commands took.
        latency|history event: Tells it second by second.
        latency|latest: Tells the last time and the worst.
        latency|reset [event …]: Forgets it.
        memory: What takes memory.
        memory|usage key [SAMPLES count]: Tells about how many bytes an entry takes.
        monitor: Shows what the clients of this node ask.
        role: Says master, as every node does.
        slowlog: The commands that took long.
        slowlog|get [count]: Lists the latest.
        slowlog|len: Counts them.
        slowlog|reset: Forgets them.
        time: Tells what the clock of this node says.
        # transactions
        discard: Forgets the commands since MULTI.
        exec: Carries out the commands since MULTI, together if their keys are in one slot.
        multi: Begins to gather commands.
        unwatch: Takes WATCH back.
        watch key …: Lets EXEC do nothing if one of the keys changes.
        # scripting
        eval script count [key …] [argument …]: Runs Lua on keys of one slot.
        eval_ro script count [key …] [argument …]: Runs Lua that only reads.
        evalsha digest count [key …] [argument …]: Runs a script that this node knows.
        evalsha_ro digest count [key …] [argument …]: Runs a known script that only reads.
        script: The scripts that this node knows.
        script|exists digest …: Tells which it knows.
        script|flush [ASYNC | SYNC]: Forgets them.
        script|kill: An error, because scripts end by themselves.
        script|load script: Remembers a script, and tells its digest.
        # pubsub
        psubscribe pattern …: Listens to the channels that match.
        publish channel message: Tells whoever listens at any node, at most once.
        pubsub: Who listens at this node.
        pubsub|channels [pattern]: Names their channels.
        pubsub|numpat: Counts their patterns.
        pubsub|numsub [channel …]: Counts them for each channel.
        punsubscribe [pattern …]: Takes PSUBSCRIBE back.
        subscribe channel …: Listens to channels.
        unsubscribe [channel …]: Takes SUBSCRIBE back.
        # cluster
        asking: Accepted, without effect.
        cluster: Which node owns which keys.
        cluster|info: Sums the cluster up.
        cluster|keyslot key: Tells the slot of a key.
        cluster|myid: Names this node.
        cluster|nodes: Lists the nodes and their slots as text.
        cluster|shards: Lists the nodes and their slots.
        cluster|slots: Lists the ranges of slots and their nodes.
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
