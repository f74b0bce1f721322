import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
import GridReplication

/// Runs scripts for the primary of their keys, whichever node their clients are connected to; from any thread.
final class ScriptHost: Sendable {
    /// What one run needs, and the next uses again.
    private struct Context: Sendable {
        /// Stands for the client, and has the user with these rules.
        var client: ClientState
        let rules: [UInt8]
        var interpreter = ScriptInterpreter()
    }

    private struct State {
        var idle: [Context] = []
        var users: [[UInt8]: User] = [:]
        /// Until when scripts are declined, by their digests: they have kept a shard locked until a limit.
        var declined: [[UInt8]: WallTime] = [:]
    }

    /// How many users are kept parsed.
    private static let maximumUserCount = 256

    /// They have no replica, so no command can reach the store, whose shard is locked meanwhile.
    private let facilities: ClientFacilities
    private let configuration: SessionConfiguration
    private let state = Locked(State())

    init(sharing shared: ClientFacilities, _ configuration: SessionConfiguration) {
        facilities = ClientFacilities(clock: shared.clock, receiverCount: shared.receiverCount)
        self.configuration = configuration
    }

    /// Returns `nil` when the script needs more than its keys, has reached a limit in the last ten seconds, or cannot be read.
    func run(_ bytes: Span<UInt8>, _ input: ScriptRunner.Input, reading reader: ScriptRunner.CollectionReader)
        -> ScriptRunner.Output?
    {
        guard let call = ScriptCall(bytes), var context = takeContext(for: call, bytes, at: input.wall) else {
            return nil
        }
        let output: ScriptRunner.Output? = RehearsalFindings.lend(reader) { findings in
            var workspace = Workspace(
                input.keys, input.entries, knowing: findings, mayDiverge: input.mayDiverge, context.client)
            do throws(CommandError) {
                try context.interpreter.run(call, bytes, on: &workspace, for: &context.client)
            } catch {
                guard !workspace.isInterrupted else { return nil }
                let digest = [UInt8](copying: bytes.extracting(call.digest))
                state.withLock { $0.declined[digest] = input.wall + .seconds(10) }
                context.client.write(error)
                return ScriptRunner.Output(
                    result: ScriptResult.bytes(reply: context.client.reply.output, messages: []))
            }
            guard !workspace.isInterrupted else { return nil }
            let result = ScriptResult.bytes(reply: context.client.reply.output, messages: workspace.messages)
            guard input.keys.count > 1 else {
                return ScriptRunner.Output(
                    changes: workspace.singleChange.map { [(0, $0)] } ?? [], result: result)
            }
            return ScriptRunner.Output(
                requiring: workspace.requirements(watching: []), changes: workspace.changes, result: result)
        }
        context.client.reply.forgetOutput()
        if context.client.reply.hasErrors { _ = context.client.reply.takeErrors() }
        var used: Context? = consume context
        state.withLock { state in if let context = used.take() { state.idle.append(context) } }
        return output
    }

    private func takeContext(for call: ScriptCall, _ bytes: Span<UInt8>, at wall: WallTime) -> Context? {
        var (context, isDeclined) = (Context?.none, false)
        state.withLock { state in
            if !state.declined.isEmpty {
                if state.declined.values.contains(where: { $0 <= wall }) {
                    state.declined = state.declined.filter { wall < $1 }
                }
                isDeclined = state.declined[[UInt8](copying: bytes.extracting(call.digest))] != nil
            }
            if !isDeclined { context = state.idle.popLast() }
        }
        guard !isDeclined else { return nil }
        let rules = bytes.extracting(call.rules)
        let isFit = context.map {
            $0.client.configuration.defaultTimeToLive == call.defaultTimeToLive
                && hasEqualBytes($0.rules.span, rules)
        }
        if isFit != true {
            let random = context?.client.random
            context = makeContext(rules: [UInt8](copying: rules), call.defaultTimeToLive, at: wall)
            if let random { context?.client.random = random }
        }
        guard var context = consume context else { return nil }
        (context.client.keySpace, context.client.reply.version) = (call.keySpace, call.protocolVersion)
        (context.client.now, context.client.scriptNanoseconds, context.client.rehearsedMicroseconds) = (
            wall, 0, nil
        )
        return context
    }

    private func makeContext(rules: [UInt8], _ timeToLive: Duration?, at wall: WallTime) -> Context? {
        guard let user = user(with: rules) else { return nil }
        var configuration = configuration
        (configuration.defaultTimeToLive, configuration.keySpaceTimesToLive) = (timeToLive, [:])
        var client = ClientState(
            connection: ClientConnection(id: 1, remoteAddress: "", localAddress: "", openedAt: wall),
            configuration: configuration, facilities: facilities)
        client.become(user)
        return Context(client: client, rules: rules)
    }

    private func user(with rules: [UInt8]) -> User? {
        guard !rules.isEmpty else { return .everybody }
        if let known = state.withLock({ $0.users[rules] }) { return known }
        // The node of the client then runs the script, and knows the rule that this version does not.
        guard let user = try? User(String(decoding: rules, as: UTF8.self)[...]) else { return nil }
        state.withLock { state in
            if state.users.count >= Self.maximumUserCount { state.users.removeAll() }
            state.users[rules] = user
        }
        return user
    }
}
