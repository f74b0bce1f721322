/// What a user needs for a memcached command: the right to use the Redis command that does the same, on its keys.
struct MemcachedPermission {
    private let command: String
    private let keys: [[UInt8]]

    init(_ command: String, keys: [[UInt8]] = []) {
        self.command = command
        self.keys = keys
    }

    /// All that a request of the text protocol needs.
    static func all(for request: RESPRequest) throws(CommandError) -> [MemcachedPermission] {
        let name = request.text(at: 0).lowercased()
        switch name {
        case "get", "gets":
            return all(for: name, keys: request.bytes(from: 1))
        case "gat", "gats":
            return all(for: name, keys: request.bytes(from: 2))
        case "ms":
            return all(
                for: name,
                keys: [try MetaRequest(request, flagsFrom: 3, to: request.count - 1, known: nil).key])
        case "mg", "md", "ma", "me":
            let meta = try MetaRequest(request, flagsFrom: 2, to: request.count, known: nil)
            let touch = meta.has("T") ? all(for: "touch", keys: [meta.key]) : []
            let lease = meta.has("N") || meta.has("R") ? all(for: "set", keys: [meta.key]) : []
            return all(for: name, keys: [meta.key]) + (name == "mg" ? touch + lease : [])
        default:
            return all(for: name, keys: request.count > 1 ? [request.bytes(at: 1)] : [])
        }
    }

    /// All that the command of this name needs.
    static func all(for name: String, keys: [[UInt8]]) -> [MemcachedPermission] {
        let commands: [String] =
            switch name {
            case "get", "gets", "mg", "me": ["get"]
            case "gat", "gats": ["get", "expire"]
            case "touch": ["expire"]
            case "set", "add", "replace", "cas", "ms": ["set"]
            case "append", "prepend": ["append"]
            case "delete", "md": ["del"]
            case "incr", "ma": ["incr"]
            case "decr": ["decr"]
            case "flush_all": ["flushall"]
            case "stats": ["info"]
            default: []
            }
        return commands.map { MemcachedPermission($0, keys: keys) }
    }

    func require(of client: ClientState) throws(CommandError) {
        guard client.isRestricted else { return }
        let name = Array(command.utf8)
        guard let specification = CommandTable.standard.command(named: name.span) else {
            preconditionFailure("\(command) is no Redis command")
        }
        for arguments in keys.isEmpty ? [[name]] : keys.map({ [name, $0] }) {
            try client.authorize(RESPRequest(arguments: arguments), as: specification)
        }
    }
}

/// Finds what a memcached client asks for, in either protocol, and checks that it may do that.
func memcachedHandler(of request: RESPRequest, for client: inout ClientState) throws(CommandError)
    -> CommandHandler
{
    let table = CommandTable.memcached
    guard let frame = client.binaryFrame else {
        let handler = try table.handler(of: request, noting: &client.latestCommand)
        guard client.isRestricted else { return handler }
        for permission in try MemcachedPermission.all(for: request) { try permission.require(of: client) }
        return handler
    }
    client.latestCommand = table.place(of: request)
    if client.isRestricted, frame.defect?.endsConnection != true {
        for permission in MemcachedPermission.all(for: request.text(at: 0), keys: [request.bytes(at: 1)]) {
            try permission.require(of: client)
        }
    }
    return { request, client throws(CommandError) in
        try BinaryCommand(frame, request, in: client.keySpace).begin(&client)
    }
}
