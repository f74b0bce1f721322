import GridDeterminism
import GridSimulatedCluster

/// Faults that a seed chooses: written down as a timeline before the run begins.
package struct RandomFaults: Hashable, Sendable {
    package enum Kind: String, Hashable, Sendable, CaseIterable {
        case partition
        case oneWayPartition = "one_way_partition"
        case crash
        case pause
        case leave
        case clockStep = "clock_step"
        case clockDrift = "clock_drift"
        case loss
        case clog
        case forgetConnections = "forget_connections"
        case slow
        case flap
    }

    /// How much time there is for each fault.
    package var interval: Duration = .seconds(5)
    /// When the faults end, if not at the end of the scenario.
    package var end: Duration?
    package var kinds: [Kind] = Kind.allCases
    /// How far a wall clock steps at most.
    package var maximumClockStep: Duration = .milliseconds(300)
    /// How many of a hundred pauses are suspends of the machine instead.
    package var suspendPercentage = 0

    package init() {}

    /// Makes most pauses suspends, unless clocks go wrong: a node that follows the cluster's time cannot see a short one.
    mutating func allowSuspends() {
        if !kinds.contains(.clockStep), !kinds.contains(.clockDrift) { suspendPercentage = 70 }
    }

    /// Chooses the faults of a run, sorted by time.
    func timeline(of scenario: Scenario, random: KeyedRandom) -> [TimedFault] {
        var timeline: [TimedFault] = []
        let duration = min(end ?? scenario.duration, scenario.duration)
        let count = Int(duration.wholeNanoseconds / max(1, interval.wholeNanoseconds))
        for number in 0..<count where !kinds.isEmpty {
            var chance = random.stream(.schedule, UInt64(number))
            let start = interval * number + chance.duration(in: .zero...interval)
            let length = chance.duration(in: .milliseconds(200)...interval * 3)
            let end = min(start + length, duration)
            let kind = kind(&chance, random.stream(.flapping, UInt64(number)))
            timeline += faults(kind, of: scenario, from: start, to: end, &chance).map {
                suspending($0, random.stream(.schedule, UInt64(number), 1))
            }
        }
        return timeline.sortedByTime
    }

    /// Turns some pauses into suspends, by draws of their own: a seed keeps all its other faults.
    private func suspending(_ timed: TimedFault, _ stream: RandomStream) -> TimedFault {
        var chance = stream
        guard case .pause(let members, let length) = timed.fault, chance.next(below: 100) < suspendPercentage
        else { return timed }
        return TimedFault(at: timed.at, .suspend(members, length, byHypervisor: chance.next(below: 3) > 0))
    }

    /// Chooses one of the kinds, all equally likely.
    ///
    /// A flap takes the place of another fault by a decision of its own: kept seeds are older than it is, and all other faults
    /// have to stay as they were.
    private func kind(_ chance: inout RandomStream, _ flapping: RandomStream) -> Kind {
        var flapping = flapping
        if kinds.contains(.flap), flapping.next(below: kinds.count) == 0 { return .flap }
        let others = kinds.filter { $0 != .flap }
        return others[chance.next(below: others.count)]
    }

    private func faults(
        _ kind: Kind, of scenario: Scenario, from start: Duration, to end: Duration,
        _ chance: inout RandomStream
    ) -> [TimedFault] {
        let victim = chance.next(below: scenario.nodeCount)
        switch kind {
        case .partition:
            let side = (0..<scenario.nodeCount).filter { _ in chance.next(below: 2) == 0 }
            let others = (0..<scenario.nodeCount).filter { !side.contains($0) }
            return [TimedFault(at: start, .partition([side, others])), TimedFault(at: end, .heal)]
        case .oneWayPartition:
            let others = (0..<scenario.nodeCount).filter { $0 != victim && chance.next(below: 2) == 0 }
            let isInbound = chance.next(below: 2) == 0
            let fault: Fault =
                isInbound
                ? .oneWayPartition(from: others, to: [victim]) : .oneWayPartition(from: [victim], to: others)
            return [TimedFault(at: start, fault), TimedFault(at: end, .heal)]
        case .flap:
            let others = (0..<scenario.nodeCount).filter { $0 != victim && chance.next(below: 3) > 0 }
            let flap = Flap(
                from: [victim], to: others, isOneWay: chance.next(below: 3) == 0,
                downTime: chance.duration(in: .milliseconds(100) ... .seconds(6)),
                upTime: chance.duration(in: .milliseconds(100) ... .seconds(6)))
            return [TimedFault(at: start, .flap(flap)), TimedFault(at: end, .heal)]
        case .crash:
            return [TimedFault(at: start, .crash([victim])), TimedFault(at: end, .restart([victim]))]
        case .leave:
            let back = max(end, start + .seconds(8))
            return [TimedFault(at: start, .leave([victim])), TimedFault(at: back, .restart([victim]))]
        case .pause:
            return [TimedFault(at: start, .pause([victim], end <= start ? .milliseconds(200) : end - start))]
        case .clockStep:
            let bound = Int(maximumClockStep.wholeMilliseconds)
            let step = chance.next(below: 2 * bound + 1) - bound
            return [TimedFault(at: start, .clockStep([victim], milliseconds: Int64(step)))]
        case .clockDrift:
            let rate = chance.next(below: 20_001) - 10_000
            return [
                TimedFault(at: start, .clockDrift([victim], partsPerMillion: rate)),
                TimedFault(at: end, .clockDrift([victim], partsPerMillion: 0)),
            ]
        case .clog: return clogs(of: scenario, from: start, to: end, &chance)
        case .forgetConnections: return [TimedFault(at: start, .forgetConnections([victim]))]
        case .slow:
            let step = chance.duration(in: .microseconds(50) ... .milliseconds(20))
            return [TimedFault(at: start, .slow([victim], step: step, max(end - start, .milliseconds(200))))]
        case .loss:
            var lossy = scenario.network
            lossy.lossPartsPerMillion = chance.next(below: 200_000)
            // Now and then so much that connections end.
            if lossy.lossPartsPerMillion > 180_000 { lossy.lossPartsPerMillion *= 3 }
            lossy.corruptionPartsPerMillion = chance.next(below: 2_000)
            return [TimedFault(at: start, .network(lossy)), TimedFault(at: end, .network(scenario.network))]
        }
    }

    /// Clogs some members one after the other, and lets them go in another order.
    ///
    /// Source: Wilson, "Testing Distributed Systems w/ Deterministic Simulation" (Strange Loop 2014), on swizzle-clogging.
    private func clogs(
        of scenario: Scenario, from start: Duration, to end: Duration, _ chance: inout RandomStream
    ) -> [TimedFault] {
        let span = max(end - start, .milliseconds(200))
        return (0..<scenario.nodeCount).filter { _ in chance.next(below: 2) == 0 }.map { member in
            let begin = chance.duration(in: .zero...span / 2)
            let length = chance.duration(in: .milliseconds(1)...span - begin)
            return TimedFault(at: start + begin, .clog([member], length))
        }
    }
}
