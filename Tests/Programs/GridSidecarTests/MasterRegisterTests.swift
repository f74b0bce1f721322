import GridCommands
import GridDeterminism
import GridIdentity
import GridReplication
import Testing

@testable import GridSidecar

private func time(_ seconds: Int) -> Instant { Instant(nanoseconds: 0) + .seconds(seconds) }

/// Node n is at 10.0.0.n.
private func lineup(
    of numbers: [Int] = [1, 2, 3], at local: Int = 1, dataPort: UInt16 = 6380, unheard: [Int] = [],
    isInformed: Bool = true, _ change: (Int, inout ClientReport.Status) -> Void = { _, _ in }
) -> Lineup {
    func id(_ number: Int) -> NodeID { NodeID(name: "n\(number)", epoch: 1) }
    let members = numbers.compactMap { number -> Lineup.Member? in
        guard let address = NodeAddress(host: "10.0.0.\(number)", port: 6379) else { return nil }
        var status = ClientReport.Status()
        (status.isReady, status.sentinelPort, status.dataPort) = (true, 26379, dataPort)
        change(number, &status)
        return Lineup.Member(
            .init(node: id(number), address: address, peerHost: address.host, zone: ""), status)
    }
    return Lineup(local: id(local), members: members, unheard: unheard.map(id), isInformed: isInformed)
}

extension MasterRegister {
    /// Asks among these nodes, and returns the master's address.
    @discardableResult
    fileprivate mutating func ask(_ host: String, among lineup: Lineup) -> String? {
        self.lineup = lineup
        _ = settle([host], at: time(0))
        return view(for: host, names: ["m"]).master?.address.description
    }
}

@Suite("The masters and roles for Sentinel clients")
struct MasterRegisterTests {
    private let host = "192.0.2.1"
    private var register = MasterRegister(lineup())

    @Test("A host moves when its node goes, and does not return with it")
    mutating func stickiness() {
        let masters = [[1], [1, 2], [2], [1, 2]].map { register.ask(host, among: lineup(of: $0)) }

        #expect(masters == ["10.0.0.1:6380", "10.0.0.1:6380", "10.0.0.2:6380", "10.0.0.2:6380"])
        #expect(register.reportedMaster(of: host)?.description == "10.0.0.2:6380")
        #expect(register.isDemoted(.data, towards: host))
        #expect(!register.isDemoted(.plain, towards: host))
    }

    @Test("A suspicion moves no host that is not told")
    mutating func silentSuspicion() {
        register.ask(host, among: lineup(of: [2]))
        register.lineup = lineup(of: [1])
        _ = register.view(for: host, names: ["m"])

        #expect(register.ask(host, among: lineup()) == "10.0.0.2:6380")
    }

    @Test("A node that has not heard from a host's master yet names none, and claims no role")
    mutating func joining() {
        register.ask(host, among: lineup(of: [2]))

        #expect(register.ask(host, among: lineup(of: [1, 3], unheard: [2])) == nil)
        #expect(register.ask("192.0.2.9", among: lineup(isInformed: false)) == nil)
        #expect(register.isDemoted(.data, towards: "192.0.2.9"))
        #expect(register.ask(host, among: lineup()) == "10.0.0.2:6380")
    }

    @Test("The plain port is demoted only towards a host that has left it and still uses a Sentinel")
    mutating func plainPort() {
        register.ask(host, among: lineup(of: [1], dataPort: 0))
        for each in [host, "192.0.2.2"] { register.ask(each, among: lineup(of: [2], dataPort: 0)) }
        register.lineup = lineup(dataPort: 0)

        #expect(
            [host, "192.0.2.2", "192.0.2.3"].map { register.isDemoted(.plain, towards: $0) } == [
                true, false, false,
            ])
        #expect(register.age(at: time(400), connected: [host: [.sentinel]]) == [host])
        #expect(register.isDemoted(.plain, towards: host))
        #expect(register.age(at: time(700), connected: [host: [.plain]]).isEmpty)
        #expect(!register.isDemoted(.plain, towards: host))
    }

    @Test("When a host returns to a plain port, only its new connections find a master")
    mutating func returning() {
        for number in [1, 2, 1] { register.ask(host, among: lineup(of: [number], dataPort: 0)) }

        #expect(
            [true, false].map { register.isDemoted(.plain, towards: host, wasDemoted: $0) } == [true, false])
    }

    @Test("An assignment lasts while its host is connected to the master, and an hour longer")
    mutating func expiry() {
        register.ask(host, among: lineup(of: [1]))

        #expect(register.age(at: time(3_000), connected: [host: [.data]]) == [host])
        _ = register.age(at: time(6_599), connected: [:])
        #expect(register.table[host] != nil)
        _ = register.age(at: time(6_600), connected: [:])
        #expect(register.table[host] == nil)
    }

    @Test("A failover moves the hosts that prefer another node, and a drain all, if a node stays")
    mutating func handover() {
        for each in ["10.0.0.1", "10.0.0.2"] { register.ask(each, among: lineup(of: [1])) }
        #expect(register.misplacedHosts(isLeaving: true).isEmpty)
        register.lineup = lineup(of: [1, 2])

        #expect(register.misplacedHosts(isLeaving: false) == ["10.0.0.2": .data])
        #expect(register.misplacedHosts(isLeaving: true).count == 2)
        register.move(["10.0.0.1"], isLeaving: true, at: time(0))
        #expect(register.ask("10.0.0.1", among: lineup()) == "10.0.0.2:6380")
    }

    @Test(
        "A master does not deny its role to an address that may be a proxy's",
        arguments: ["127.0.0.6", "10.0.0.1"])
    mutating func proxy(address: String) {
        register.ask(address, among: lineup(of: [2]))
        register.lineup = lineup()
        #expect(register.isDemoted(.data, towards: address))

        register.ask(host, among: lineup(of: [1]))
        #expect(!register.isDemoted(.data, towards: address))

        _ = register.noteClient(from: host, at: .data)
        #expect(register.isDemoted(.data, towards: address))
    }

    @Test("A client on the node's machine has the same name as at the other nodes")
    func loopback() {
        #expect(
            ["127.0.0.1", "[::1]", "[::ffff:192.0.2.1]"].map(register.host) == ["10.0.0.1", "10.0.0.1", host])
    }

    @Test("The replicas are the other data ports, or else the master's replica port")
    mutating func replicas() {
        let listed = [UInt16(6380), 0].map { port in
            register.ask("10.0.0.1", among: lineup(dataPort: port) { $1.replicaPort = 7000 })
            return register.view(for: "10.0.0.1", names: ["m"]).replicas.map(\.address.description)
        }

        #expect(listed == [["10.0.0.2:6380", "10.0.0.3:6380"], ["10.0.0.1:7000"]])
    }

    @Test("A switch and a return are announced as by Redis Sentinel")
    mutating func events() {
        func view(of numbers: [Int]) -> SentinelView {
            register.ask(host, among: lineup(of: numbers) { $1.sentinelPort = 0 })
            return register.view(for: host, names: ["m"])
        }
        var events = SentinelEvents(after: view(of: []))

        let published = [[2], [1, 2], [1, 2], [1], [1, 2]].map { numbers in
            events.advance(to: view(of: numbers)).map {
                String(decoding: $0.channel + [32] + $0.content, as: UTF8.self)
            }
        }

        let former = "slave 10.0.0.2:6380 10.0.0.2 6380 @ m 10.0.0.1 6380"
        let failover = [
            "+sdown master m 10.0.0.2 6380", "+odown master m 10.0.0.2 6380 #quorum 1/1",
            "+switch-master m 10.0.0.2 6380 10.0.0.1 6380", "+slave \(former)", "+sdown \(former)",
        ]
        let arrival = "+slave slave 10.0.0.1:6380 10.0.0.1 6380 @ m 10.0.0.2 6380"
        #expect(published == [[], [arrival], [], failover, ["-sdown \(former)"]])
    }
}

@Suite("The table of assignments")
struct AssignmentTableTests {
    private var table = AssignmentTable()

    private func assignment(_ host: String = "h", key: UInt64, generation: Int = 1, idle: Int = 0)
        -> MasterAssignment
    {
        var assignment = MasterAssignment(host: host, master: .init(key: key, isPlainPort: false))
        (assignment.generation, assignment.idleSeconds) = (generation, idle)
        return assignment
    }

    @Test(
        "Merges in any order end at the same entry",
        arguments: [[0, 1, 2], [2, 1, 0], [1, 2, 0], [0, 2, 1]])
    mutating func convergence(order: [Int]) {
        let all = [
            assignment(key: 9), assignment(key: 1, generation: 2),
            assignment(key: 2, generation: 2, idle: 50),
        ]

        for index in order { _ = table.merge(all[index], at: time(0)) }

        #expect(table["h"] == all[2])
        #expect(table.merge(all[0], at: time(0)) == .outdated)
    }

    @Test("An entry keeps its age on its way to a node that has restarted")
    mutating func age() {
        _ = table.merge(assignment(key: 1, idle: 100), at: time(0))
        _ = table.merge(assignment(key: 1, idle: 500), at: time(10))

        #expect(table.assignments(of: nil, at: time(20)).map(\.idleSeconds) == [120])
    }

    @Test("The confirmation of an earlier generation does not count for a later one")
    mutating func sharing() {
        _ = table.merge(assignment(key: 1), at: time(0))
        table.assign("h", to: .init(key: 2, isPlainPort: false), at: time(0))

        table.noteShared([assignment(key: 1)])
        #expect(!table.isShared("h"))
        table.noteShared([assignment(key: 2, generation: 2)])
        #expect(table.isShared("h"))
    }

    @Test("A full table drops the hosts that have been absent longest")
    mutating func limit() {
        for number in 0..<9_000 {
            _ = table.merge(assignment("\(number)", key: 1, idle: 9_000 - number), at: time(0))
        }

        #expect(table.assignments(of: nil, at: time(0)).count <= 8_192)
        #expect(table["0"] == nil && table["2000"] != nil && table["8999"] != nil)
    }
}
