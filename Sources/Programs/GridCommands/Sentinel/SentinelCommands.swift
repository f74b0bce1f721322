private import GridCollections
import GridIdentity
private import GridReplication

/// The commands of the Sentinel port.
enum SentinelCommands {
    private typealias Handler =
        @Sendable (RESPRequest, SentinelView, inout ClientState) throws(CommandError) -> Void

    static let table = CommandTable(
        shared + [
            .init("acl", arity: -2, subcommands: standard("acl", ["help", "whoami"])),
            .init("client", arity: -2, subcommands: clientSubcommands),
            command("info", arity: -1, describe),
            .init("publish", arity: 3, [], [], refusePublishing),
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
            "auth", "command", "echo", "hello", "ping", "psubscribe", "punsubscribe", "quit", "reset",
            "subscribe",
            "unsubscribe",
        ]
        .contains($0.name)
    }

    /// Those that concern only the client's own connection, because the other connections of the node are not the Sentinel's.
    private static let clientSubcommands =
        standard(
            "client",
            [
                "caching", "getname", "getredir", "help", "id", "info", "no-evict", "no-touch", "reply",
                "setinfo", "setname", "trackinginfo",
            ])
        + [.init("client|tracking", arity: -3, .ofConnection, .connection, track)]

    /// Valkey has added names with "primary" to those with "master".
    private static let subcommands: [CommandSpecification] = [
        command("sentinel|ckquorum", arity: 3) { request, view, client throws(CommandError) in
            try requireName(in: request, of: view)
            client.reply.writeSimpleString(
                "OK \(view.sentinels.count + 1) usable Sentinels. Quorum and failover authorization can be reached"
            )
        },
        .init("sentinel|failover", arity: 3, [.administers, .ofConnection], [], failOver),
        .init("sentinel|get-master-addr-by-name", arity: 3, .ofConnection, .connection, tellAddress),
        .init("sentinel|get-primary-addr-by-name", arity: 3, .ofConnection, .connection, tellAddress),
        .init("sentinel|help", arity: 2, .ofConnection, .connection, CommandTable.listSubcommands),
        question("sentinel|master", arity: 3) { .master(name: $0.text(at: 2)) },
        question("sentinel|masters", arity: 2) { _ in .masters },
        command("sentinel|myid", arity: 2) { _, view, client in
            client.reply.writeBulk(ClusterTopology.id(of: view.local))
        },
        command("sentinel|pending-scripts", arity: 2) { _, _, client in client.reply.beginArray(count: 0) },
        question("sentinel|primaries", arity: 2) { _ in .masters },
        question("sentinel|primary", arity: 3) { .master(name: $0.text(at: 2)) },
        question("sentinel|replicas", arity: 3) { _ in .replicas },
        command("sentinel|sentinels", arity: 3) { request, view, client throws(CommandError) in
            try requireName(in: request, of: view)
            view.writeSentinels(to: &client.reply)
        },
        question("sentinel|slaves", arity: 3) { _ in .replicas },
    ]

    private static func standard(_ container: String, _ names: [String]) -> [CommandSpecification] {
        CommandTable.standard.rows.filter { row in names.contains { row.name == "\(container)|\($0)" } }
    }

    private static func view(for client: ClientState) throws(CommandError) -> SentinelView {
        guard let view = client.facilities.routing.sentinelView(for: client.connection.remoteHost) else {
            throw CommandError("LOADING the node is starting")
        }
        return view
    }

    /// A command that tells the client its master, and so assigns it one.
    private static func question(
        _ name: String, arity: Int, _ form: @escaping @Sendable (RESPRequest) -> SentinelView.Form
    ) -> CommandSpecification {
        let body: CommandHandler = { request, client throws(CommandError) in
            if request.count > 2 { try requireName(in: request, of: view(for: client)) }
            return .administer(.findMaster(host: client.connection.remoteHost, as: form(request)))
        }
        return CommandSpecification(name, arity: arity, .ofConnection, .connection, body)
    }

    private static func command(_ name: String, arity: Int, _ handler: @escaping Handler)
        -> CommandSpecification
    {
        let body: CommandHandler = { request, client throws(CommandError) in
            try handler(request, view(for: client), &client)
            return .replied
        }
        return CommandSpecification(name, arity: arity, .ofConnection, .connection, body)
    }

    private static func requireName(in request: RESPRequest, of view: SentinelView) throws(CommandError) {
        guard view.names.contains(request.text(at: 2)) else {
            throw CommandError("ERR No such master with that name; add it to resp.sentinel_names")
        }
    }

    private static func tellAddress(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        guard try view(for: client).names.contains(request.text(at: 2)) else {
            client.reply.writeNullArray()
            return .replied
        }
        return .administer(.findMaster(host: client.connection.remoteHost, as: .address))
    }

    /// `SENTINEL FAILOVER name`, which disconnects clients and so needs the permission for `CLIENT KILL`.
    private static func failOver(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        for kill in standard("client", ["kill"]) { try client.authorize(request, as: kill) }
        try requireName(in: request, of: view(for: client))
        return .administer(.spreadClients)
    }

    /// `CLIENT TRACKING`, which some clients send on every connection; a Sentinel has no keys to track.
    private static func track(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        _ = try CommandTable.clientTracking(request, &client)
        client.reply.writeOkay()
        return .replied
    }

    private static func refusePublishing(_ request: RESPRequest, _ client: inout ClientState)
        throws(CommandError) -> CommandOutcome
    {
        throw CommandError("ERR Only HELLO messages are accepted by Sentinel instances.")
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
