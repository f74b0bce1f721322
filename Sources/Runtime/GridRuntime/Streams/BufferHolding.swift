/// What one client holds in buffers, as its connection reports it to the ``BufferLedger``.
package struct BufferHolding: Hashable, Sendable {
    /// Smaller requests and replies never wait for the ledger; the ``BufferBudget`` alone slows their clients down.
    package static var largeByteCount: Int { 64 << 10 }

    /// The requests that are being received or executed.
    package var inputByteCount: Int
    /// The replies that are being sent.
    package var outputByteCount: Int
    /// The values that have been read, and wait for the rest of their command or the replies before it.
    package var answerByteCount = 0
    /// What the client can pile up although the node slows it down.
    package var backlogByteCount: Int
    /// About how many bytes of the request that is being received are still to come.
    package var missingByteCount = 0
    /// The size of the request or reply that is being transferred, which is a part of the counts above.
    package var messageByteCount = 0
    /// How many bytes the client has sent and read in all.
    package var movedByteCount: Int
    /// Whether the client is waiting for the node, so that a lack of progress is not its fault.
    package var isServed: Bool

    package init(input: Int = 0, output: Int = 0, backlog: Int = 0, moved: Int = 0, isServed: Bool = false) {
        (inputByteCount, outputByteCount, backlogByteCount) = (input, output, backlog)
        (movedByteCount, self.isServed) = (moved, isServed)
    }

    /// Whether the client needs the ledger's admission to send more.
    package var hasLargeInput: Bool { inputByteCount + missingByteCount >= Self.largeByteCount }

    package var byteCount: Int { inputByteCount + outputByteCount + answerByteCount + backlogByteCount }
}
