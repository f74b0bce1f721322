import GridDeterminism
import Testing

@testable import GridSimulatedCluster
@testable import GridSimulator

@Suite("Datagrams in the simulated network")
struct DatagramPassageTests {
    private static func passages(_ change: (inout NetworkConditions) -> Void) -> [DatagramPassage] {
        var conditions = NetworkConditions()
        change(&conditions)
        var chance = KeyedRandom(seed: 3).stream(.datagram, 0)
        return (0..<1_000).flatMap { _ in DatagramPassage.all(byteCount: 100, conditions, &chance) }
    }

    @Test("On a healthy network every datagram arrives once, intact, and some overtake others")
    func healthy() {
        let passages = Self.passages { _ in }
        let delays = passages.compactMap(\.delay)

        #expect(delays.count == 1_000)
        #expect(passages.allSatisfy { $0.damagedBit == nil })
        #expect(delays != delays.sorted())
    }

    @Test("Loss, repetition and damage happen as often as the scenario says, and a detour takes its time")
    func conditions() {
        let lost = Self.passages { $0.lossPartsPerMillion = 200_000 }
        let repeated = Self.passages { $0.duplicationPartsPerMillion = 200_000 }
        let damaged = Self.passages { $0.corruptionPartsPerMillion = 200_000 }
        let detours = Self.passages { $0.reorderingPartsPerMillion = 1_000_000 }

        #expect((150...250).contains(lost.count { $0.delay == nil }))
        #expect((1_150...1_250).contains(repeated.count))
        #expect((150...250).contains(damaged.count { $0.damagedBit != nil }))
        // Twenty mean delays at most, so ten on average.
        let mean = detours.compactMap(\.delay).reduce(.zero, +) / 1_000
        #expect((.milliseconds(3) ... .milliseconds(3.6)).contains(mean), "\(mean)")
    }

    @Test("A damaged copy differs in one bit, and the other copy does not")
    func copies() {
        var network = Network(memberCount: 2, conditions: NetworkConditions(), random: KeyedRandom(seed: 1))
        let connection = network.connect(from: 0, to: 1)
        let datagram = Datagram([1, 2, 3], on: connection, for: .server, sentAt: .zero)

        #expect(datagram.bytes(damagedAt: nil) == [1, 2, 3])
        #expect(datagram.bytes(damagedAt: 9) == [1, 0, 3])
        #expect(datagram.bytes == [1, 2, 3])
    }

    /// Three members whose membership travels in datagrams.
    private static func scenario(_ faults: [TimedFault] = []) -> Scenario {
        var scenario = RecordedRun.small(faults)
        scenario.duration = .seconds(12)
        scenario.settleTime = .seconds(60)
        scenario.network.maximumDatagramByteCount = 1_200
        return scenario
    }

    /// The datagrams between the first member and the others, of which those count that were sent in `time`.
    private static func datagrams(_ run: RecordedRun, sentIn time: Range<Int64>) -> [Recording.Message] {
        run.recording.messages.elements.filter { message in
            run.recording.messageTexts[message.text].hasPrefix("datagram: ")
                && (message.sender == 0) != (message.receiver == 0)
                && time.contains(message.time.elapsed(since: .zero).components.seconds)
        }
    }

    @Test("A cluster bears datagrams that are lost, repeated, damaged and out of order")
    func cluster() {
        var scenario = Self.scenario()
        scenario.network.lossPartsPerMillion = 20_000
        scenario.network.duplicationPartsPerMillion = 100_000
        scenario.network.corruptionPartsPerMillion = 20_000
        scenario.network.reorderingPartsPerMillion = 100_000

        let report = World(scenario, seed: 4).run()

        #expect(report.violations.map(\.details) == [])
        #expect(report.marks[.datagramRepeated] > 0)
        #expect(report.marks[.datagramDamaged] > 0)
        #expect(report.marks[.deathDeclared] == 0)
    }

    @Test("A partition loses the datagrams that meet it")
    func partition() throws {
        let cut = TimedFault(at: .seconds(4), .partition([[0], [1, 2]]))
        let run = try RecordedRun(Self.scenario([cut, TimedFault(at: .seconds(8), .heal)]), seed: 5)

        #expect(Self.datagrams(run, sentIn: 1..<4).contains { $0.arrivedAt != nil })
        let during = Self.datagrams(run, sentIn: 4..<7)
        #expect(during.count > 3)
        #expect(during.allSatisfy { $0.arrivedAt == nil })
        #expect(run.report.violations.map(\.details) == [])
    }

    @Test("A clog holds datagrams back and loses none")
    func clog() throws {
        let clog = TimedFault(at: .seconds(4), .clog([0], .seconds(2)))
        let run = try RecordedRun(Self.scenario([clog]), seed: 5)

        let during = Self.datagrams(run, sentIn: 4..<6)
        #expect(during.count > 3)
        #expect(during.allSatisfy { ($0.arrivedAt ?? .zero) >= Instant.zero + .seconds(6) })
    }

    @Test("Connections that the network forgot carry no datagrams either, and are made anew")
    func forgotten() throws {
        let forget = TimedFault(at: .seconds(4), .forgetConnections([0]))
        let run = try RecordedRun(Self.scenario([forget]), seed: 5)

        let during = Self.datagrams(run, sentIn: 4..<6)
        #expect(during.count > 3)
        #expect(during.allSatisfy { $0.arrivedAt == nil })
        #expect(Self.datagrams(run, sentIn: 15..<30).contains { $0.arrivedAt != nil })
        #expect(run.report.convergenceTime != nil)
    }
}
