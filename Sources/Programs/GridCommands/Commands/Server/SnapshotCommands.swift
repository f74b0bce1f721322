/// Commands for the snapshots of the cluster.
enum SnapshotCommands {
    /// `BGSAVE [SCHEDULE]`.
    static func save(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        guard request.count == 1 || request.count == 2 && request.isKeyword("SCHEDULE", at: 1) else {
            throw .syntax
        }
        return .administer(.saveSnapshot)
    }

    /// `LASTSAVE`.
    static func tellLatest(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        .administer(.tellLatestSave)
    }
}
