import Testing

@testable import GridSimulatedCluster
@testable import GridSimulator

@Suite("The end of the faults")
struct SettlingTests {
    @Test("A core agrees while everybody else stays broken")
    func core() throws {
        var scenario = try ShippedScenario.named("chaos")
        scenario.healing = .core
        scenario.duration = .seconds(20)
        scenario.randomFaults?.interval = .seconds(3)
        scenario.workload.operationsPerSecond = 20

        let report = World(scenario, seed: 1).run()

        #expect(report.timeline.contains { $0.text.contains("only the core is repaired") })
        #expect(report.violations.map(\.details) == [])
        #expect(report.convergenceTime != nil)
    }

    @Test("However short a cluster lives, it is judged when it has had the time to form")
    func brevity() {
        var scenario = Scenario(name: "x")
        scenario.duration = .seconds(2)
        scenario.settleTime = .seconds(1)
        scenario.workload.operationsPerSecond = 20
        let world = World(scenario, seed: 1)

        #expect(world.run().violations.map(\.details) == [])
        #expect(world.inspector.repairs.isJudged)
    }

    @Test("Two clusters that never met owe each other nothing until they have become one")
    func split() throws {
        var scenario = Scenario(name: "x")
        scenario.nodeCount = 4
        scenario.duration = .seconds(12)
        scenario.workload.operationsPerSecond = 50
        scenario.timeline = [TimedFault(at: .zero, .partition([[0, 1], [2, 3]]))]

        #expect(World(scenario, seed: 1).run().violations.map(\.details) == [])
    }

    @Test("A network that is worse than the nodes expect gives outcomes instead of a violation")
    func badNetwork() {
        var scenario = Scenario(name: "x")
        scenario.duration = .seconds(10)
        scenario.settleTime = .zero
        scenario.workload.operationsPerSecond = 20
        scenario.network.lossPartsPerMillion = 600_000
        let report = World(scenario, seed: 1).run()

        #expect(report.violations.map(\.details) == [])
        #expect(report.marks[.deathDeclared] > 0)
    }

    @Test("A fault excuses those whom it concerns, and only for a while after its end")
    func disturbances() {
        let world = World(Scenario(name: "x"), seed: 1)
        func disturbed() -> [Int] { world.members.filter(world.cluster.isDisturbed).map(\.index) }

        world.cluster.undergo(.oneWayPartition(from: [0], to: [1]))
        world.cluster.advance(by: .seconds(100))
        #expect(disturbed() == [0, 1])
        world.cluster.undergo(.heal)
        world.cluster.advance(by: .seconds(29))
        #expect(disturbed() == [0, 1])
        world.cluster.advance(by: .seconds(1))
        #expect(disturbed() == [])

        world.cluster.undergo(.clog([2], .seconds(5)))
        #expect(disturbed() == [0, 1, 2])
        world.cluster.advance(by: .seconds(35))
        #expect(disturbed() == [])
    }

    @Test("Who takes whom for dead is remembered until both have thought better of it")
    func ledger() {
        var ledger = DeathLedger(memberCount: 3)

        #expect(ledger.declare(1, by: 0) == false)
        #expect(ledger.declare(0, by: 1) == true)
        #expect(ledger.retract(1, by: 0) == .returned)
        #expect(ledger.retract(0, by: 1) == .reconciled)
        #expect(ledger.retract(0, by: 1) == .unnoticed)
        #expect(ledger.declare(2, by: 0) == false)
        ledger.forget(0)
        #expect(ledger.declare(0, by: 2) == false)
    }

    @Test("Marks add up over runs, and name what was never reached")
    func marks() {
        var marks = Marks()
        var others = Marks()
        marks.reach(.entryEvicted)
        others.reach(.entryEvicted, count: 2)
        others.reach(.epochRenewed, count: 0)
        marks.add(others)

        #expect(marks[.entryEvicted] == 3)
        #expect(marks.missing == Mark.allCases.filter { $0 != .entryEvicted })
    }
}
