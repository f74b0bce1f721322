private import GridCollections
import GridIdentity
private import GridReplication

/// The commands of the Sentinel port.
enum SentinelCommands {
    private typealias Handler =
        @Sendable (RESPRequest, SentinelView, inout ClientState) throws(CommandError) -> Void

    static let table = CommandTable(
        shared + [
            .init("client", arity: -2, subcommands: clientSubcommands),
            command("info", arity: -1, describe),
            command("role", arity: 1) { _, view, client in
                client.reply.beginArray(count: 2)
                client.reply.writeBulk("sentinel")
                client.reply.beginArray(count: view.names.count)
                for name in view.names { client.reply.writeBulk(name) }
            },
            .init("sentinel", arity: -2, subcommands: subcommands),
        ])

    private static let shared = CommandTable.standard.commands.filter {
        [
            "auth", "echo", "hello", "ping", "psubscribe", "punsubscribe", "quit", "reset", "subscribe",
            "unsubscribe",
        ]
        .contains($0.name)
    }

    private static let clientSubcommands = CommandTable.standard.rows.filter {
        ["client|getname", "client|id", "client|info", "client|setinfo", "client|setname"].contains($0.name)
    }

    /// Valkey has added names with "primary" to those with "master".
    private static let subcommands: [CommandSpecification] = [
        command("sentinel|ckquorum", arity: 3) { request, view, client throws(CommandError) in
            try requireName(in: request, of: view)
            client.reply.writeSimpleString(
                "OK \(view.sentinels.count + 1) usable Sentinels. Quorum and failover authorization can be reached"
            )
        },
        command("sentinel|get-master-addr-by-name", arity: 3, tellAddress),
        command("sentinel|get-primary-addr-by-name", arity: 3, tellAddress),
        command("sentinel|master", arity: 3, tellMaster),
        command("sentinel|masters", arity: 2, listMasters),
        command("sentinel|myid", arity: 2) { _, view, client in
            client.reply.writeBulk(ClusterTopology.id(of: view.local))
        },
        command("sentinel|primaries", arity: 2, listMasters),
        command("sentinel|primary", arity: 3, tellMaster),
        command("sentinel|replicas", arity: 3, listReplicas),
        command("sentinel|sentinels", arity: 3) { request, view, client throws(CommandError) in
            try requireName(in: request, of: view)
            view.writeSentinels(to: &client.reply)
        },
        command("sentinel|slaves", arity: 3, listReplicas),
    ]

    private static func command(_ name: String, arity: Int, _ handler: @escaping Handler)
        -> CommandSpecification
    {
        let body: CommandHandler = { request, client throws(CommandError) in
            guard let view = client.facilities.routing.sentinelView(for: client.connection.remoteHost) else {
                throw CommandError("LOADING the node is starting")
            }
            try handler(request, view, &client)
            return .replied
        }
        return CommandSpecification(name, arity: arity, .ofConnection, .connection, body)
    }

    private static func requireName(in request: RESPRequest, of view: SentinelView) throws(CommandError) {
        guard view.names.contains(request.text(at: 2)) else {
            throw CommandError("ERR No such master with that name; add it to resp.sentinel_names")
        }
    }

    private static func tellAddress(_ request: RESPRequest, _ view: SentinelView, _ client: inout ClientState)
    {
        guard view.names.contains(request.text(at: 2)), let address = view.master?.address else {
            return client.reply.writeNullArray()
        }
        client.reply.beginArray(count: 2)
        client.reply.writeBulk(address.host)
        client.reply.writeBulk("\(address.port)")
    }

    private static func tellMaster(_ request: RESPRequest, _ view: SentinelView, _ client: inout ClientState)
        throws(CommandError)
    {
        try requireName(in: request, of: view)
        view.writeMaster(named: request.text(at: 2), to: &client.reply)
    }

    private static func listMasters(_ request: RESPRequest, _ view: SentinelView, _ client: inout ClientState)
    {
        client.reply.beginArray(count: view.names.count)
        for name in view.names { view.writeMaster(named: name, to: &client.reply) }
    }

    /// Replies with no replicas, so that clients which prefer replicas read from their master, which is near them and has their writes.
    private static func listReplicas(
        _ request: RESPRequest, _ view: SentinelView, _ client: inout ClientState
    )
        throws(CommandError)
    {
        try requireName(in: request, of: view)
        client.reply.beginArray(count: 0)
    }

    private static func describe(_ request: RESPRequest, _ view: SentinelView, _ client: inout ClientState) {
        let names = (1..<request.count).map { request.text(at: $0).lowercased() }
        let wantsAll = names.isEmpty || names.contains { ["all", "default", "everything"].contains($0) }
        let server = [
            "redis_version:\(client.configuration.advertisedRedisVersion)", "redis_mode:sentinel",
            "server_name:gridcache", "server_mode:sentinel",
            "run_id:\(ClusterTopology.runID(of: view.local))",
        ]
        let sections = [("Server", server), ("Sentinel", view.summary)]
            .filter { wantsAll || names.contains($0.0.lowercased()) }
        client.reply.writeVerbatim(
            sections.map { "# \($0)\r\n" + $1.map { $0 + "\r\n" }.joined() }.joined(separator: "\r\n"))
    }
}
