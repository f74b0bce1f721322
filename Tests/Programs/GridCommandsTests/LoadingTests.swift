import Testing

@testable import GridCommands
@testable import GridNode

@Suite("A node that is loading")
struct LoadingTests {
    @Test("Health checks fail as reads do, and connection commands work", arguments: [false, true])
    func healthChecks(isRestoring: Bool) throws {
        let node = try LoneNode()
        let (redis, memcached) = (node.connect(isDirect: true), node.connect(dialect: .memcached))
        let hooks = node.replica.snapshots
        if isRestoring { hooks.hold = .restoring } else { hooks.awaitsMembers = true }

        for command in ["PING", "PING hello", "GET a", "DBSIZE", "SCRIPT FLUSH"] {
            #expect(redis.command(command).hasPrefix("-LOADING "), "\(command)")
        }
        #expect(["SELECT 1", "ECHO a"].map { redis.command($0) } == ["+OK\r\n", "$1\r\na\r\n"])
        let transaction = ["MULTI", "SET a 1", "EXEC"].map { redis.command($0).prefix(4) }
        #expect(transaction == ["+OK\r\n", "-LOA", "-EXE"])
        #expect(memcached.sendRaw("version\r\n").hasPrefix("SERVER_ERROR "))
        #expect(node.connect(dialect: .sentinel).command("PING") == "+PONG\r\n")

        (hooks.hold, hooks.awaitsMembers) = (.none, false)
        #expect(redis.command("PING") == "+PONG\r\n")
        #expect(memcached.sendRaw("version\r\n").hasPrefix("VERSION "))
    }
}
