import GridNode
import GridReplication

/// Commands of Redis on copies.
extension Workspace {
    /// What came of a command.
    enum Course: Hashable, Sendable {
        case replied
        /// Copies are missing: everything has to begin again with them.
        case interrupted
        /// It is about more than entries, so it cannot be carried out here; nothing was written.
        case impossible
    }

    /// Does what a command needs, and writes its reply.
    mutating func finish(_ outcome: CommandOutcome, _ client: inout ClientState) -> Course {
        switch outcome {
        case .replied:
            return .replied
        case .perform(let request, let reply):
            if let refusal = Replica.problem(withKey: request.key) {
                client.reply.writeError(CommandError(refusal, isUpdate: true).message)
                return .replied
            }
            guard let answer = answer(request) else { return .interrupted }
            client.write(reply, answer)
            return .replied
        case .performAll(let requests, let reply):
            guard let answers = answers(to: requests, &client) else { return .interrupted }
            if !answers.isEmpty { client.write(reply, answers) }
            return .replied
        case .proceed(let requests, let continuation):
            guard let answers = answers(to: requests, &client) else { return .interrupted }
            guard !answers.isEmpty else { return .replied }
            do throws(CommandError) {
                return finish(try continuation(answers, &client), &client)
            } catch {
                client.reply.writeError(error.message)
                return .replied
            }
        case .survey, .administer, .resubscribe, .monitor, .close:
            return .impossible
        }
    }

    /// The answers to some requests; none when a key is impossible, which the client is told; `nil` when copies are missing.
    private mutating func answers(
        to requests: [CacheRequest], _ client: inout ClientState
    ) -> [CacheAnswer]? {
        if let refusal = requests.firstInvalidKey {
            client.reply.writeError(CommandError(refusal, isUpdate: true).message)
            return []
        }
        let answers = requests.compactMap { answer($0) }
        return answers.count == requests.count ? answers : nil
    }
}
