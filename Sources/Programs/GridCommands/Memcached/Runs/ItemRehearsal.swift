import GridReplication
import GridStore

/// The result of running commands on an ``ItemCopy``: replies that hold once the primary has applied the copy's update.
///
/// It ends within the last command that writes, because that command reports the version which the primary gives the update.
struct ItemRehearsal: Sendable {
    /// A command at the moment of its write.
    struct Write: Sendable {
        fileprivate let index: Int
        let result: UpdateResult
        let continuation: CommandContinuation
        /// What the command has replied so far.
        let reply: RESPWriter
        let isSilent: Bool
    }

    /// The limit on the sum of the values that the commands read and write, which bounds the time of a rehearsal.
    private static var maximumValueByteCount: Int { 4 << 20 }
    private static var maximumReplyByteCount: Int { 256 << 10 }
    /// The limit on the requests of one command.
    private static var maximumRequestCount: Int { 4 }

    private(set) var copy: ItemCopy
    /// The replies of the commands before the ``lastWrite``, or of all that the copy could answer if there is none.
    private(set) var replies: [RESPWriter] = []
    private(set) var lastWrite: Write?
    /// How many commands behind the ``lastWrite`` have ended without a write.
    private(set) var trailingCount = 0
    private(set) var replyByteCount = 0
    private var valueByteCount = 0

    /// Runs commands until the copy cannot answer one or a limit is reached; the client gets no reply.
    init(of commands: ArraySlice<ItemRun.Member>, on copy: ItemCopy, for client: inout ClientState) {
        self.copy = copy
        let output = exchange(&client.reply, with: RESPWriter())
        for command in commands {
            guard valueByteCount < Self.maximumValueByteCount, replyByteCount < Self.maximumReplyByteCount,
                finish(command.begin(&client), &client)
            else { break }
            replyByteCount += client.reply.byteCount
            replies.append(exchange(&client.reply, with: RESPWriter()))
        }
        client.reply = output
        guard let lastWrite else { return }
        trailingCount = max(replies.count - lastWrite.index - 1, 0)
        replies.removeSubrange(lastWrite.index...)
    }

    /// Answers the requests of a command; returns whether it has ended.
    private mutating func finish(_ outcome: CommandOutcome, _ client: inout ClientState) -> Bool {
        var outcome = outcome
        for _ in 0...Self.maximumRequestCount {
            if case .replied = outcome { return true }
            guard case .proceed(let requests, let part, let continuation) = outcome.proceeding,
                part == .whole,
                requests.count == 1, let (answer, isWrite) = copy.answer(requests[0], at: client.now)
            else { return false }
            valueByteCount += copy.byteCount
            if isWrite {
                lastWrite = Write(
                    index: replies.count, result: answer.update, continuation: continuation,
                    reply: client.reply, isSilent: client.isSilent)
            }
            outcome = client.goOn(continuation, after: [answer], isUpdate: requests[0].isUpdate) ?? .replied
        }
        return false
    }
}
