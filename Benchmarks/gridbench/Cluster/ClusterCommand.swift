import GridCache
import GridCommandLine

/// Measures a cluster of real members: reads and writes of what others own, and how soon a write has reached every owner.
///
/// Three embedded members run on loopback, and CPU time is that of all three. The near cache is off, and the
/// reader has just written the keys, so its reads go to their primaries.
struct ClusterCommand {
    private enum Measure: String, CaseIterable {
        case rest
        case reads
        case sets
        case spreading
        case writes
        case members
    }

    private var seconds = 3
    private var measures = Measure.allCases
    private var memberCounts = [8, 24]

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        seconds = try arguments.number("--seconds", in: 1...600) ?? seconds
        memberCounts = try arguments.number("--members", in: 4...100).map { [$0] } ?? memberCounts
        for name in arguments.values(of: "--only") {
            guard let measure = Measure(rawValue: name) else {
                let names = Measure.allCases.map(\.rawValue).joined(separator: ", ")
                throw .misuse("--only must be one of \(names), not '\(name)'")
            }
            measures = [measure]
        }
    }

    func run() async throws(CommandProblem) {
        for measure in measures {
            guard measure != .members else {
                try await SpreadCalls.report(memberCounts: memberCounts, seconds: seconds)
                continue
            }
            let cluster = try await LoopbackCluster.start(3, replicaCount: measure == .reads ? 1 : 3) {
                // Every read is to be remote.
                $0.nearCacheCapacity = 0
            }
            switch measure {
            case .rest:
                print("what three members take of one processor while nobody asks them anything")
                print(Table.line("%"))
                try await measureRest()
            case .reads:
                print("reads of keys that another of three members owns, 100 bytes each")
                try await RemoteCalls(.get, through: cluster.members[0]).report(seconds: seconds)
            case .sets:
                print(
                    "ordered sets of keys whose primary is another of three members, 100 bytes each, three copies"
                )
                try await RemoteCalls(.set, through: cluster.members[0]).report(seconds: seconds)
            case .spreading:
                print("from the call of set until every owner of three serves the new value")
                print(Table.line("median µs", "99 % µs", "worst µs"))
                try await measureSpreading(in: cluster)
            case .writes:
                print(
                    "writes through all of three members at full speed, and copies that are wrong when they have settled"
                )
                print(Table.line("writes", "writes/s", "copies", "wrong copies"))
                try await measureLosses(in: cluster)
            case .members: preconditionFailure("it starts clusters of its own")
            }
            await cluster.shutDown()
            print()
        }
    }

    private func measureRest() async throws(CommandProblem) {
        let clock = ContinuousClock()
        do {
            // They find each other, and compare what they have, which is nothing.
            try await Task.sleep(for: .seconds(2))
            let (start, startTime) = (ProcessorTime.now, clock.now)
            try await Task.sleep(for: .seconds(seconds * 3))
            let share = (ProcessorTime.now - start) / (clock.now - startTime)
            print(Table.line((share * 100).rounded(to: 2)))
        } catch {
            throw CommandProblem(message: "\(error)")
        }
    }

    /// Writes keys that each caller has for itself, and compares all owners with what was acknowledged last.
    private func measureLosses(in cluster: LoopbackCluster) async throws(CommandProblem) {
        let (callerCount, keyCount, clock) = (12, 5_000, ContinuousClock())
        let end = clock.now + .seconds(seconds)
        let latest = await withTaskGroup(of: [Int].self) { group in
            for caller in 0..<callerCount {
                group.addTask {
                    var latest = [Int](repeating: 0, count: keyCount)
                    var number = 0
                    while clock.now < end {
                        number += 1
                        // What needs no other member never suspends, and the other callers want their turn.
                        if number % 64 == 0 { await Task.yield() }
                        let key = number % keyCount
                        let value = Array("value-\(number)".utf8)
                        let writer = cluster.members[caller % 3]
                        guard (try? await writer.set("\(caller)-\(key)", to: value)) != nil else { continue }
                        latest[key] = number
                    }
                    return latest + [caller]
                }
            }
            return await group.reduce(into: []) { all, one in all.append(one) }
        }
        do { try await Task.sleep(for: .seconds(2)) } catch { throw CommandProblem(message: "\(error)") }
        var (copyCount, wrongCount, writeCount) = (0, 0, 0)
        for written in latest {
            let caller = written[keyCount]
            writeCount += written.prefix(keyCount).max() ?? 0
            for key in 0..<keyCount where written[key] > 0 {
                let value = Array("value-\(written[key])".utf8)
                copyCount += 3
                wrongCount += cluster.members.count { !$0.serves(value, under: "\(caller)-\(key)") }
            }
        }
        print(Table.line("\(writeCount)", "\(writeCount / seconds)", "\(copyCount)", "\(wrongCount)"))
    }

    private func measureSpreading(in cluster: LoopbackCluster) async throws(CommandProblem) {
        let clock = ContinuousClock()
        var times: [Duration] = []
        for number in 0..<seconds * 300 {
            let value = Array("value-\(number)".utf8)
            let start = clock.now
            do {
                try await cluster.members[number % 3].set("key-\(number % 100)", to: value)
                while !cluster.members.allSatisfy({ $0.serves(value, under: "key-\(number % 100)") }) {
                    guard clock.now - start < .seconds(5) else {
                        throw CommandProblem(message: "a write did not reach every owner within 5 seconds")
                    }
                    await Task.yield()
                }
                times.append(clock.now - start)
                try await Task.sleep(for: .milliseconds(1))
            } catch {
                throw CommandProblem(message: "\(error)")
            }
        }
        times.sort()
        let figures = [times[times.count / 2], times[times.count * 99 / 100], times[times.count - 1]]
        let columns = figures.map { ($0.inSeconds * 1e6).rounded(to: 0) }
        print(Table.line(columns[0], columns[1], columns[2]))
    }
}

extension GridCache {
    /// Whether this member, as an owner, has exactly this value.
    fileprivate func serves(_ value: [UInt8], under key: String) -> Bool {
        let read = withLocalValue(forKey: key) { held in
            held.count == value.count && value.indices.allSatisfy { held[$0] == value[$0] }
        }
        guard case .hit(let isSame) = read else { return false }
        return isSame
    }
}
