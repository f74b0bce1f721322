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
            if facilities.replica?.isLoading == true, request.needsKeys(in: table, of: configuration.dialect)
            {
                throw CommandError(.notReady, isUpdate: false)
            }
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
}

extension Replica {
    /// Whether the node answers reads with `LOADING`.
    fileprivate var isLoading: Bool { acceptsRequests && (snapshots.hold.isLoading || !slots.hasOwners) }
}

extension RESPRequest {
    /// Whether it is refused while the node is loading; that includes the commands with which health checks ask if it has its keys.
    fileprivate func needsKeys(in table: CommandTable, of dialect: ClientDialect) -> Bool {
        switch dialect {
        case .redis:
            // Valkey describes its cluster while it loads, although the flags of Redis 7 say otherwise.
            table.specification(of: self)?.flags.contains(.whileLoading) == false
                && !isKeyword("CLUSTER", at: 0)
        // The cache itself refuses the commands about items.
        case .memcached: isKeyword("VERSION", at: 0)
        case .sentinel: false
        }
    }
}
