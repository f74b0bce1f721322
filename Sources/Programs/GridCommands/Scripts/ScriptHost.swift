import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
import GridReplication

/// Runs scripts at the primary of their keys, for clients of any node; any thread may use it.
final class ScriptHost: Sendable {
    /// What one run needs, and the next uses again.
    private struct Context: Sendable {
        /// A stand-in for the real client, whose user has the ACL ``rules``.
        var client: ClientState
        let rules: [UInt8]
        var interpreter = ScriptInterpreter()

        // The method is mutating because the compiler would otherwise copy the whole context to borrow from it.
        mutating func serves(_ rules: Span<UInt8>, _ timeToLive: Duration?) -> Bool {
            client.configuration.defaultTimeToLive == timeToLive && hasEqualBytes(self.rules.span, rules)
        }

        mutating func run(
            _ call: ScriptCall, _ bytes: Span<UInt8>, _ input: ScriptRunner.Input,
            knowing findings: consuming OptimisticTransactionResults,
            _ hasReachedLimit: inout Bool
        ) -> ScriptRunner.Output? {
            (client.keySpace, client.reply.version) = (call.keySpace, call.protocolVersion)
            (client.now, client.scriptNanoseconds, client.transactionMicroseconds) = (input.wall, 0, nil)
            defer {
                client.reply.forgetOutput()
                if client.reply.hasErrors { _ = client.reply.takeErrors() }
            }
            var workspace = Workspace(
                input.keys, input.entries, knowing: findings, mayDiverge: input.mayDiverge, at: input.wall,
                limitedBy: client.configuration)
            do throws(CommandError) {
                try interpreter.run(call, bytes, on: &workspace, for: &client)
            } catch {
                guard !workspace.isInterrupted else { return nil }
                hasReachedLimit = true
                client.write(error)
                return ScriptRunner.Output(
                    result: ScriptResult.bytes(reply: client.reply.output, messages: []))
            }
            guard !workspace.isInterrupted else { return nil }
            let result = ScriptResult.bytes(reply: client.reply.output, messages: workspace.messages)
            guard input.keys.count > 1 else {
                return ScriptRunner.Output(
                    changes: workspace.singleChange().map { [.init(index: 0, update: $0)] } ?? [],
                    result: result)
            }
            return ScriptRunner.Output(
                requiring: workspace.requirements(watching: []), changes: workspace.changes(), result: result)
        }
    }

    /// A pooled context; only the thread that has taken the seat from the pool locks it.
    private final class Seat: Sendable {
        let context = Locked<Context?>(nil)
    }

    private struct State {
        var idle: [Seat] = []
        /// How many contexts were made; the number of each seeds its random numbers.
        var contextCount: Int64 = 0
        var users: [[UInt8]: User] = [:]
        /// When each script that is declined has reached a limit while it kept a shard locked, by digest.
        var declined: [[UInt8]: WallTime] = [:]
    }

    /// How many users are kept parsed.
    private static let maximumUserCount = 256

    /// Facilities without a replica, so that no command can reach the store while the script's shard is locked.
    private let facilities: ClientFacilities
    private let configuration: SessionConfiguration
    private let state = Locked(State())

    init(sharing shared: ClientFacilities, _ configuration: SessionConfiguration) {
        facilities = ClientFacilities(
            clock: shared.clock, nodeSeed: ~shared.nodeSeed,
            receiverCount: shared.receiverCount)
        self.configuration = configuration
    }

    /// Returns `nil` when the script needs more than its keys, has reached a limit in the last ten seconds, or cannot be read.
    func run(_ bytes: Span<UInt8>, _ input: ScriptRunner.Input, reading reader: ScriptRunner.Reader)
        -> ScriptRunner.Output?
    {
        guard let call = ScriptCall(bytes),
            let seat = takeSeat(for: bytes.extracting(call.digest), at: input.wall)
        else { return nil }
        defer { state.withLock { $0.idle.append(seat) } }
        var output: ScriptRunner.Output?
        seat.context.withLock { context in
            let rules = bytes.extracting(call.rules)
            if context?.serves(rules, call.defaultTimeToLive) != true {
                context = makeContext(rules: [UInt8](copying: rules), call.defaultTimeToLive, at: input.wall)
            }
            var hasReachedLimit = false
            output = OptimisticTransactionResults.lend(reader) {
                (findings: consuming OptimisticTransactionResults) in
                context?.run(call, bytes, input, knowing: findings, &hasReachedLimit)
            }
            guard hasReachedLimit else { return }
            let digest = [UInt8](copying: bytes.extracting(call.digest))
            state.withLock { $0.declined[digest] = input.wall }
        }
        return output
    }

    /// `nil` when the script is declined.
    private func takeSeat(for digest: Span<UInt8>, at wall: WallTime) -> Seat? {
        state.withLock { state in
            guard !state.declined.isEmpty else { return state.idle.popLast() ?? Seat() }
            // The wall clock may have been set back.
            let isRecent = { (time: WallTime) in wall < time + .seconds(10) && time < wall + .seconds(10) }
            if !state.declined.values.allSatisfy(isRecent) {
                state.declined = state.declined.filter { isRecent($1) }
            }
            return state.declined[[UInt8](copying: digest)] == nil ? state.idle.popLast() ?? Seat() : nil
        }
    }

    private func makeContext(rules: [UInt8], _ timeToLive: Duration?, at wall: WallTime) -> Context? {
        guard let user = user(with: rules) else { return nil }
        var configuration = configuration
        (configuration.defaultTimeToLive, configuration.keySpaceTimesToLive) = (timeToLive, [:])
        let number = state.withLock { state in
            state.contextCount += 1
            return state.contextCount
        }
        var client = ClientState(
            connection: ClientConnection(id: number, remoteAddress: "", localAddress: "", openedAt: wall),
            configuration: configuration, facilities: facilities)
        client.become(user)
        return Context(client: client, rules: rules)
    }

    private func user(with rules: [UInt8]) -> User? {
        guard !rules.isEmpty else { return .everybody }
        if let known = state.withLock({ $0.users[rules] }) { return known }
        // If a rule is unknown to this release, decline the script; the entry node, which knows the rule, then runs it.
        guard let user = try? User(String(decoding: rules, as: UTF8.self)[...]) else { return nil }
        state.withLock { state in
            if state.users.count >= Self.maximumUserCount { state.users.removeAll() }
            state.users[rules] = user
        }
        return user
    }
}
