import GridDeterminism
import GridDocument
import GridNode
import GridTraces
import Testing

@testable import GridPlanner

@Suite("Planning from a trace")
struct PlannerTests {
    private static let source = Plan.Source(name: "t", format: "test", notes: [])

    /// `request` makes the one with this number; there are 200 a second.
    private func planner(
        count: Int, request: (Int) -> TraceRequest
    ) -> Planner {
        var sampler = TrafficSampler(for: MemberSettings(), requestsPerSecond: 200, capacity: 10_000)
        for number in 0..<count { sampler.add(request(number)) }
        var options = Planner.Options()
        options.curve = [2 << 20]
        return Planner(sampler.finish(recordedPartsPerMillion: 1_000_000), options: options)
    }

    private func read(_ key: some CustomStringConvertible, byteCount: Int? = nil) -> TraceRequest {
        var request = TraceRequest(.read, of: ArraySlice(key.description.utf8))
        request.valueByteCount = byteCount
        return request
    }

    private func shape(nodes: Int, copies: Int, mebibytes: Int) -> ClusterShape {
        var settings = MemberSettings()
        (settings.replicaCount, settings.virtualNodeCount) = (copies, 8)
        return ClusterShape(settings, nodeCount: nodes, zoneCount: 2).resized(
            memoryLimitInBytes: mebibytes << 20)
    }

    @Test("A hot key's share is of the total in the heading, which counts the keys that a recording left out")
    func hotKeyShare() {
        var sampler = TrafficSampler(for: MemberSettings(), requestsPerSecond: 200, capacity: 10_000)
        for number in 0..<400 { sampler.add(read(number % 2 == 0 ? "hot" : "\(number)")) }
        var options = Planner.Options()
        options.curve = [2 << 20]
        let plan = Planner(sampler.finish(recordedPartsPerMillion: 100_000), options: options).plan(
            for: shape(nodes: 1, copies: 1, mebibytes: 8))

        let rows = PlanTables(plan: plan, source: Self.source).hotKeys(count: 1, characterCount: 9)

        #expect(rows == [["hot key", "requests", "of 4,000"], ["hot", "200", "5.0%"]])
    }

    @Test("With room for everything, a second copy hides a loss and a snapshot a restart")
    func incidents() {
        let plan = planner(count: 4_000) { read($0 % 400) }.plan(
            for: shape(nodes: 2, copies: 2, mebibytes: 8))

        #expect(plan.steady.hitRatio == (1, 0.9))
        #expect(plan.origin.courses.map(\.peak) == [0, 0, 0, 0, 200, 0])
        #expect(plan.origin.courses.map(\.extraReadCount) == [0, 0, 0, 0, 400, 0])
        let assumptions = plan.assumptions(Self.source).joined()
        for words in [
            "does not fill 8 MiB", "taken as 1 KiB", "200 requests per second", "over: rolling deploy",
        ] {
            #expect(assumptions.contains(words))
        }
    }

    @Test("With one copy, the keys of a silent zone miss until it is declared dead")
    func loss() {
        let shape = shape(nodes: 2, copies: 1, mebibytes: 8)
        let traffic = traffic(count: 4_000) { read($0 % 200) }
        let reads = Replay(traffic, warmUp: 0.5).run(
            shape, through: IncidentCourse(.zoneLoss, of: shape, shares: [1, 0])
        ).originReads

        #expect((70...130).contains(reads[0]) && reads[1] == reads[0] && reads[2] == reads[0])
        #expect(reads[4...].allSatisfy { $0 == 0 })
    }

    @Test(
        "Refused connections reveal a killed node within a second, if two others can confirm them",
        arguments: [(2, 3), (3, 2), (12, 2)])
    func kill(nodes: Int, secondsWithMisses: Int) {
        let shape = shape(nodes: nodes, copies: 1, mebibytes: 8)
        let traffic = traffic(count: 4_000) { read($0 % 200) }
        let reads = Replay(traffic, warmUp: 0.5).run(
            shape, through: IncidentCourse(.nodeLoss, of: shape, shares: (0..<nodes).map(Double.init))
        ).originReads

        // Each key is read once a second, so the refills go on for a second after the slots have moved.
        #expect(reads.lastIndex { $0 > 0 } == secondsWithMisses - 1)
    }

    private func traffic(count: Int, capacity: Int = 100_000, request: (Int) -> TraceRequest) -> Traffic {
        var sampler = TrafficSampler(for: MemberSettings(), requestsPerSecond: 200, capacity: capacity)
        for number in 0..<count { sampler.add(request(number)) }
        var traffic = sampler.finish(recordedPartsPerMillion: 1_000_000)
        traffic.complete(valueByteCount: nil, refills: true)
        return traffic
    }

    @Test(
        "Values that are too large to simulate whole hit if a real node takes them",
        arguments: [(15, 1.0), (17, 0)])
    func largeValues(mebibytes: Int, hitRatio: Double) {
        let traffic = traffic(count: 200) { read($0 % 50, byteCount: mebibytes << 20) }

        #expect(
            Replay(traffic, warmUp: 0.5).run(shape(nodes: 3, copies: 3, mebibytes: 8_192)).hitRatio.steady
                == hitRatio)
    }

    @Test("Entries expire, and a read of size 0 stores nothing")
    func expiry() {
        let traffic = traffic(count: 4_000) { number in
            var request = number % 2 == 0 ? read(number % 200, byteCount: 10) : read("absent", byteCount: 0)
            request.timeToLive = .milliseconds(1_500)
            return request
        }

        #expect(
            Replay(traffic, warmUp: 0).run(shape(nodes: 1, copies: 1, mebibytes: 8)).hitRatio.steady == 0.25)
    }

    @Test(
        "A sample stays within its capacity and near the whole trace, with or without the hottest key",
        arguments: ["a", "b", "c"])
    func sampling(hotKey: String) {
        let ratios = [100_000, 6_000].map { capacity in
            var random = SeededRandom(seed: 1)
            let traffic = traffic(count: 24_000, capacity: capacity) {
                $0 % 2 == 0 ? read(hotKey, byteCount: 9) : read(random.next(below: 8_000), byteCount: 9)
            }
            #expect(traffic.requests.count <= capacity && traffic.hotKeys.first?.count == 12_000)
            return Replay(traffic, warmUp: 0.5).run(shape(nodes: 1, copies: 1, mebibytes: 64)).hitRatio.steady
        }

        #expect(abs(ratios[0] - ratios[1]) < 0.02 && (0.8...0.87).contains(ratios[0]))
    }

    @Test("The search finds the fewest nodes and then the least memory, or says that none suffice")
    func search() {
        let traffic = traffic(count: 200) { read($0, byteCount: 1 << 20) }
        func smallest(_ target: Double, keepsNodeCount: Bool = false) -> [Int]? {
            ClusterSearch(
                from: shape(nodes: 2, copies: 2, mebibytes: 32), for: traffic, keepsNodeCount: keepsNodeCount
            )
            .smallest(reaching: target) {
                min(0.9, Double($0.nodeCount * ($0.memoryLimitInBytes >> 20)) / 200)
            }
            .shape.map { [$0.nodeCount, $0.memoryLimitInBytes >> 20] }
        }

        #expect(smallest(0.1) == [2, 10] && smallest(0.5) == [4, 25] && smallest(0.95) == nil)
        #expect(smallest(0.3, keepsNodeCount: true) == [2, 30])
    }

    /// Half of the requests are writes, and each crossing has 1,000 bytes.
    private func zonePlan(copies: Int, _ change: (inout ClusterShape) -> Void = { _ in }) -> Plan {
        var shape = shape(nodes: 4, copies: copies, mebibytes: 8)
        change(&shape)
        return planner(count: 801) { number in
            var request = TraceRequest(
                number % 2 == 0 ? .write : .read, of: Array("\(10 + number / 2 % 50)".utf8)[...])
            if number % 2 == 0 { request.valueByteCount = 958 }
            return request
        }.plan(for: shape)
    }

    @Test("Reads cross only to a zone with a copy, and a change to its primary and once to each other zone")
    func zoneTraffic() {
        func kilobytes(_ plan: Plan) -> [Double]? {
            plan.zoneTraffic.map {
                [$0.readBytesPerSecond, $0.writeBytesPerSecond].map { ($0 / 1e4).rounded() * 10 }
            }
        }

        #expect(kilobytes(zonePlan(copies: 1)) == [50, 50])
        #expect(kilobytes(zonePlan(copies: 3)) == [0, 150])
        #expect(kilobytes(zonePlan(copies: 4) { $0.writesToEachCopy = true }) == [0, 250])
        #expect(kilobytes(zonePlan(copies: 2) { $0.writesLocally = true }) == [0, 100])
        #expect(kilobytes(zonePlan(copies: 2) { $0.asksPrimaries = true }) == [50, 150])
        #expect(kilobytes(zonePlan(copies: 2) { $0.readOwnerCount = 2 }) == [100, 150])
        #expect(kilobytes(zonePlan(copies: 2) { $0.zoneCount = nil }) == nil)
    }

    @Test("The screen, the page and the document report the traffic between zones")
    func zoneReport() {
        let plan = zonePlan(copies: 2)
        let words = "147 KiB/s between zones, 363 GiB in 30 days"

        #expect(plan.screen(Self.source).contains(words) && PlanPage(plan, Self.source).html.contains(words))
        #expect(
            plan.document(Self.source).jsonLine.contains(#""between_zones": {"bytes_per_second": 150376,"#))
    }

    @Test("Keys stay text on the screen and in the page")
    func text() {
        let plan = planner(count: 4) { _ in read("<img src=x>\u{1B}[2J\u{202E}") }.plan(
            for: shape(nodes: 1, copies: 1, mebibytes: 2))
        let page = PlanPage(plan, Self.source).html

        #expect(plan.screen(Self.source).contains("<img src=x>\\x1b[2J\\xe2\\x80\\xae"))
        #expect(page.contains("&#60;img src=x&#62;\\x1b[2J") && !page.contains("<img"))
    }
}
