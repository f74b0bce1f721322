/// How many bytes a ``CommandSession`` holds for its client, by what they wait for.
package struct SessionBuffers {
    /// What it takes to keep a request for `EXEC`, beside its bytes.
    private static var queuedCommandByteCount: Int { 200 }
    /// A pipeline that holds less is not searched for answers.
    private static var searchedByteCount: Int { 64 << 10 }

    /// The requests that have not begun: those received, and those queued for `EXEC`.
    package let waitingByteCount: Int
    /// The requests that are in flight, with small answers.
    package let pipelinedByteCount: Int
    /// The values that have been read, and wait for the replies before them.
    package let answerByteCount: Int
    /// The replies and pushes that the driver has not taken.
    package let unsentByteCount: Int
    /// The part of those that is messages which wait for the end of a command.
    package let heldMessageByteCount: Int

    @inline(__always)
    init(_ parser: borrowing RESPParser, _ pipeline: borrowing Pipeline, _ client: borrowing ClientState) {
        waitingByteCount =
            parser.bufferedByteCount + client.transaction.queuedByteCount
            + client.transaction.queue.count * Self.queuedCommandByteCount
        let answers = pipeline.byteCount < Self.searchedByteCount ? 0 : pipeline.answerByteCount
        answerByteCount = answers < Self.searchedByteCount ? 0 : answers
        pipelinedByteCount = pipeline.byteCount - answerByteCount + (client.itemRun?.byteCount ?? 0)
        heldMessageByteCount = client.heldPushes.byteCount + (client.lateMessages?.writer.byteCount ?? 0)
        unsentByteCount = client.reply.byteCount + client.reply.heldByteCount + heldMessageByteCount
    }
}
