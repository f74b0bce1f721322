import GridReplication
import GridStore

/// Commands for entries that are invalidated together.
enum TagCommands {
    /// `TAG.SET key value [options of SET] TAGS tag …`.
    static func set(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        guard let end = (3..<request.count - 1).first(where: { request.isKeyword("TAGS", at: $0) }) else {
            throw CommandError("ERR syntax error; write TAG.SET key value [options] TAGS tag [tag ...]")
        }
        let options = try StringOptions(request, in: 3..<end, for: .set, at: client.now)
        guard options.valueConditionIndex == nil else { throw .syntax }
        let label = EntryLabel(tags: try tags(in: request, from: end + 1, atMost: EntryLabel.maximumTagCount))
        var update = EntryUpdate(
            key: request.bytes(at: 1), condition: options.condition, value: request.bytes(at: 2),
            behind: label,
            expiry: options.expiry ?? client.defaultExpiry)
        update.reportsPrevious = options.returnsPrevious
        return .perform(client.change(update), then: options.reply)
    }

    /// `TAG.INVALIDATE tag …`: tags are the same in all logical databases.
    static func invalidate(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        .clusterQuery(.invalidate(try tags(in: request, from: 1, atMost: ClusterQuery.maximumTagCount))) {
            _, client in
            client.writeOkay()
            return .replied
        }
    }

    private static func tags(in request: RESPRequest, from start: Int, atMost maximum: Int)
        throws(CommandError) -> [TagID]
    {
        let indices = start..<request.count
        if let problem = TagID.problem(
            withByteCounts: indices.map { request.range(at: $0).count }, atMost: maximum)
        {
            throw CommandError("ERR \(problem)")
        }
        return indices.map { index in
            let name = request.bytes(at: index)
            return TagID(tag: name.span)
        }
    }
}
