import GridDocument
import GridSimulatedCluster

extension ZoneDelays {
    private static let range = Duration.zero ... .seconds(60)

    /// The delays in sentences; none if there are none.
    var accountLines: [String] {
        let others =
            "Between \(pairs.isEmpty ? "" : "other ")zones, \(ScalarSpelling.duration(standard)) more each way."
        return pairs.map {
            "Between \($0.zones[0]) and \($0.zones[1]), \(ScalarSpelling.duration($0.delay)) more each way."
        } + (standard > .zero ? [others] : [])
    }

    /// They come after `nodes.zones`, which they refer to.
    static let fields: [Field<Scenario>] = [
        Field(
            "delay", \.zoneDelays.standard, .duration(in: range),
            "One-way delay between any two zones, added to the delay of `network`."),
        Field(
            custom: "pairs", expectation: "a list of maps",
            "Pairs of zones with another delay, such as `{zones: [europe, asia], delay: 75ms}`."
        ) { map, scenario in
            for entry in map.maps("pairs") { scenario.zoneDelays.readPair(entry, among: scenario.zones) }
        } write: { scenario, _ in
            let pairs = scenario.zoneDelays.pairs.map { pair in
                DocumentValue.map([
                    .init("zones", .list(pair.zones.map(DocumentValue.text))),
                    .init("delay", .text(ScalarSpelling.duration(pair.delay))),
                ])
            }
            return pairs.isEmpty ? nil : .list(pairs)
        },
    ]

    /// Reports a delay that would have no effect.
    func check(_ map: DocumentMapReader, zones: [String]) {
        guard standard > .zero, Set(zones).count < 2 else { return }
        map.report("delay", "there are no two zones; list them in nodes.zones")
    }

    private mutating func readPair(_ entry: DocumentMapReader, among known: [String]) {
        let zone = ScalarKind<String>(expected: "one of nodes.zones") { name in
            guard !known.contains(name) else { return .value(name) }
            let advice = nearestName(to: name, among: known).map { "did you mean '\($0)'?" }
            return .mismatch(advice: advice ?? "add it there")
        }
        entry.require("zones", "delay")
        let (zones, delay) = (entry.values("zones", of: zone), entry.duration("delay", in: Self.range))
        guard let zones, let delay else { return }
        guard zones.count == 2, zones[0] != zones[1] else {
            return entry.report("zones", "name two different zones; network.delay_mean applies within a zone")
        }
        guard !pairs.contains(where: { $0.joins(zones[0], zones[1]) }) else {
            return entry.report("zones", "this pair is listed twice; one entry covers both directions")
        }
        pairs.append(Pair(zones: zones, delay: delay))
    }
}
