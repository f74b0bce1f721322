import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
import GridReplication

/// Runs scripts for the primary of their keys, whichever node their clients are connected to; from any thread.
final class ScriptHost: Sendable {
    /// How many users are kept parsed.
    private static let maximumUserCount = 256

    /// They have no replica, so no command can reach the store, whose shards are locked meanwhile.
    private let facilities: ClientFacilities
    private let configuration: SessionConfiguration
    private let users = Locked<[[UInt8]: User]>([:])

    init(sharing shared: ClientFacilities, _ configuration: SessionConfiguration) {
        facilities = ClientFacilities(clock: shared.clock, receiverCount: shared.receiverCount)
        self.configuration = configuration
    }

    /// Returns `nil` when the script needs more than its keys, has just reached a limit, or cannot be read.
    func run(_ input: ScriptRunner.Input, reading reader: ScriptRunner.CollectionReader) -> ScriptRunner
        .Output?
    {
        guard let forwarded = ForwardedScript(input.script),
            var client = client(of: forwarded, at: input.wall)
        else {
            return nil
        }
        let known = facilities.scripts.script(withText: forwarded.text.span)
        guard known?.avoidsPrimary(at: input.wall) != true else { return nil }
        let call = ScriptCall(
            script: known ?? Script(forwarded.text), keys: forwarded.keys, arguments: forwarded.arguments,
            isReadOnly: forwarded.isReadOnly)
        if known == nil { facilities.scripts.insert(call.script) }
        return RehearsalFindings.lend(reader) { findings in
            var workspace = Workspace(
                input.keys, input.entries, knowing: findings, mayDiverge: input.mayDiverge, client)
            do throws(CommandError) {
                try call.perform(on: &workspace, &client)
            } catch {
                guard !workspace.isInterrupted else { return nil }
                call.script.avoidPrimary(from: input.wall)
                client.write(error)
                return ScriptRunner.Output(result: ForwardedScript.Result(reply: client.reply.take()).bytes)
            }
            guard !workspace.isInterrupted else { return nil }
            return ScriptRunner.Output(
                requiring: workspace.requirements(watching: []), changes: workspace.changes,
                result: ForwardedScript.Result(messages: workspace.messages, reply: client.reply.take()).bytes
            )
        }
    }

    private func client(of script: ForwardedScript, at wall: WallTime) -> ClientState? {
        guard let user = user(with: script.rules) else { return nil }
        var configuration = configuration
        (configuration.defaultTimeToLive, configuration.keySpaceTimesToLive) = (script.defaultTimeToLive, [:])
        var client = ClientState(
            connection: ClientConnection(id: 1, remoteAddress: "", localAddress: "", openedAt: wall),
            configuration: configuration, facilities: facilities)
        client.become(user)
        (client.keySpace, client.reply.version) = (script.keySpace, script.protocolVersion)
        client.random = SeededRandom(seed: script.seed)
        client.rehearsedMicroseconds = facilities.clock.next(since: wall)
        return client
    }

    private func user(with rules: [UInt8]) -> User? {
        guard !rules.isEmpty else { return .everybody }
        if let known = users.withLock({ $0[rules] }) { return known }
        // The node of the client then runs the script, and knows the rule that this version does not.
        guard let user = try? User(String(decoding: rules, as: UTF8.self)[...]) else { return nil }
        users.withLock { users in
            if users.count >= Self.maximumUserCount { users.removeAll() }
            users[rules] = user
        }
        return user
    }
}
