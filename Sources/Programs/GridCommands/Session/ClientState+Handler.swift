import GridNode
import GridReplication

extension ClientState {
    /// Returns the handler for `request`; if the command is rejected after `MULTI`, also marks the transaction so that `EXEC` fails.
    mutating func handler(of request: RESPRequest, in table: CommandTable) throws(CommandError)
        -> CommandHandler
    {
        do throws(CommandError) {
            if let refusal = request.refusal { throw CommandError(refusal) }
            let handler = try permittedHandler(of: request, in: table)
            if isLoading, needsKeys(request, in: table) { throw CommandError(.notReady, isUpdate: false) }
            return handler
        } catch {
            if transaction.isQueueing { transaction.spoil() }
            throw error
        }
    }

    private mutating func permittedHandler(of request: RESPRequest, in table: CommandTable)
        throws(CommandError)
        -> CommandHandler
    {
        if configuration.dialect == .memcached { return try memcachedHandler(of: request, for: &self) }
        // The Sentinel port reveals only addresses, so every authenticated user may run its commands; `FAILOVER` checks itself.
        guard isRestricted, configuration.dialect != .sentinel || user == nil else {
            return try table.handler(of: request, noting: &latestCommand)
        }
        return try table.handler(of: request, for: &self)
    }

    /// Whether the node answers reads with `LOADING`.
    private var isLoading: Bool {
        guard let replica = facilities.replica, replica.acceptsRequests else { return false }
        return replica.snapshots.hold.isLoading || !replica.slots.hasOwners
    }

    /// Whether a command is refused while the node is loading; that includes those with which health checks ask if it has its keys.
    private func needsKeys(_ request: RESPRequest, in table: CommandTable) -> Bool {
        switch configuration.dialect {
        case .redis:
            // Valkey describes its cluster while it loads, although the flags of Redis 7 say otherwise.
            table.specification(of: request)?.flags.contains(.whileLoading) == false
                && !request.isKeyword("CLUSTER", at: 0)
        // The cache itself refuses the commands about items.
        case .memcached: request.isKeyword("VERSION", at: 0)
        case .sentinel: false
        }
    }
}
