extension ClientState {
    /// Returns the handler for `request`; if the command is rejected after `MULTI`, also marks the transaction so that `EXEC` fails.
    mutating func handler(of request: RESPRequest, in table: CommandTable) throws(CommandError)
        -> CommandHandler
    {
        do throws(CommandError) {
            if let refusal = request.refusal { throw CommandError(refusal) }
            if configuration.dialect == .memcached {
                return try memcachedHandler(of: request, for: &self)
            }
            // The Sentinel port reveals only addresses, so every authenticated user may run its commands; `FAILOVER` checks itself.
            guard isRestricted, configuration.dialect != .sentinel || user == nil else {
                return try table.handler(of: request, noting: &latestCommand)
            }
            return try table.handler(of: request, for: &self)
        } catch {
            if transaction.isQueueing { transaction.spoil() }
            throw error
        }
    }
}
