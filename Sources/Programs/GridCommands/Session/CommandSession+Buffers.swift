/// The memory that a session holds for its client.
extension CommandSession {
    /// The bytes of the requests that are not answered, and of the answers whose replies are not written.
    package var heldByteCount: Int {
        // Mutating for the same reason as ``output``.
        mutating get {
            parser.bufferedByteCount + pipeline.byteCount + client.transaction.queuedByteCount
                + (client.itemRun?.byteCount ?? 0)
        }
    }

    package var buffers: SessionBuffers {
        mutating get { SessionBuffers(parser, pipeline, client) }
    }

    /// About how many bytes of the partly received request are still to come.
    package var missingByteCount: Int { parser.missingByteCount }

    /// Whether the pipeline holds exactly one request, and the client has sent nothing after it.
    package var hasOneRequest: Bool { pipeline.stepCount == 1 && parser.isDrained }

    /// Whether the session keeps few requests under way and gathers few replies, because the node is short of buffers.
    package var isFrugal: Bool {
        mutating get { pipeline.isFrugal }
        set {
            pipeline.isFrugal = newValue
            client.setFrugal(newValue)
        }
    }

    /// Makes room for the rest of a large request.
    package mutating func reserveRequest() { parser.reserveRequest() }

    /// Shrinks each buffer that has room for more than `byteCount` bytes and is mostly empty.
    package mutating func releaseMemory(above byteCount: Int) {
        parser.releaseMemory(above: byteCount)
        pipeline.releaseMemory(above: byteCount)
        client.reply.releaseMemory(above: byteCount)
    }
}
