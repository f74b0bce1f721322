import GridReplication
import Testing

@testable import GridCommands

@Suite("Keyspace events of commands on their own, in transactions and in scripts")
struct KeyEventTests {
    enum Form: CaseIterable {
        case alone, transaction, script
    }

    private let node: LoneNode
    private let client: SessionHarness

    init() throws {
        node = try LoneNode()
        client = node.connect()
        for command in ["SET a 1 EX 100", "SET b 2", "SADD s x", "RPUSH l 1", "ZADD z 1 x"] {
            client.command(command)
        }
    }

    /// Each event as `word:key`; the expected ones are those of Redis 7.4.
    private func events(of commands: [String], as form: Form, by client: SessionHarness) throws -> String {
        let events = client.session.client.facilities.keyEvents
        events.selection = try #require(KeyEventSelection("Kg$lshz"))
        let calls = commands.map { "redis.pcall('\($0.split(separator: " ").joined(separator: "','"))')" }
        let lines =
            switch form {
            case .alone: commands
            case .transaction: ["MULTI"] + commands + ["EXEC"]
            case .script: ["EVAL \(calls.joined(separator: "·")) 0"]
            }
        for line in lines { client.command(line) }
        return events.takeMessages { _ in true }.map(\.message).map { message in
            String(
                decoding: message.content + message.channel.drop { $0 != UInt8(ascii: ":") }, as: UTF8.self)
        }.joined(separator: " ")
    }

    @Test(
        "A command has the same events in every form",
        arguments: [
            ("RENAME a b", "rename_from:a rename_to:b"), ("RENAME s t", "rename_from:s rename_to:t"),
            ("RENAME a a", ""), ("RENAMENX a b", ""), ("COPY a b REPLACE", "copy_to:b"),
            ("MOVE l 1", "move_from:l move_to:l"), ("SUNIONSTORE a s", "sunionstore:a"),
            ("SINTERSTORE a s none", "del:a"), ("SINTERSTORE t s none", ""),
            ("ZRANGESTORE z z 0 -1", "zrangestore:z"), ("SORT l STORE b", "sortstore:b"),
            ("LMOVE l m LEFT RIGHT", "rpush:m lpop:l del:l"), ("SMOVE s t x", "srem:s del:s sadd:t"),
            ("SMOVE s a x", ""), ("BITOP NOT b a", "set:b"), ("INCR a", "incrby:a"),
            ("PERSIST a", "persist:a"),
            ("EXPIRE a -1", "del:a"), ("DEL none", ""),
        ], Form.allCases)
    func single(example: (command: String, events: String), form: Form) throws {
        #expect(try events(of: [example.command], as: form, by: client) == example.events)
    }

    @Test(
        "Events have the order of the commands, also of keys that are gone again and at several primaries",
        arguments: Form.allCases, [false, true])
    func sequence(form: Form, isElsewhere: Bool) throws {
        let commands = ["SET t 1", "INCR t", "RENAME t u", "RENAME u a", "DEL b"]

        let heard = try events(of: commands, as: form, by: isElsewhere ? node.connectElsewhere() : client)

        #expect(heard == "set:t incrby:t rename_from:t rename_to:u rename_from:u rename_to:a del:b")
    }

    @Test("A run that meets a conflict has no events")
    func conflict() throws {
        let rival = try node.connectElsewhere()
        var conflictCount = 0
        client.interference = { request in
            guard request.isUpdate, conflictCount == 0 else { return }
            conflictCount += 1
            rival.command("SET a 5")
        }

        let heard = try events(of: ["RENAME a c"], as: .transaction, by: client)

        #expect(heard == "rename_from:a rename_to:c" && conflictCount == 1)
    }
}
