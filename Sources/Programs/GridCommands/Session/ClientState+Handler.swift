extension ClientState {
    /// Finds what the client asks for; a transaction with a command that does not exist, or that the client may not use, cannot be
    /// carried out.
    mutating func handler(of request: RESPRequest, in table: CommandTable) throws(CommandError)
        -> CommandHandler
    {
        do throws(CommandError) {
            if let refusal = request.refusal { throw CommandError(refusal) }
            if configuration.dialect == .memcached {
                return try memcachedHandler(of: request, for: &self)
            }
            // The Sentinel port tells only addresses, so every user may use all of it.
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
