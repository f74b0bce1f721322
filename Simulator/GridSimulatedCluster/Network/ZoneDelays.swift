/// How much longer a packet takes between two zones than within one; it is the same in both directions.
package struct ZoneDelays: Hashable, Sendable {
    /// Two zones with a delay of their own.
    package struct Pair: Hashable, Sendable {
        package let zones: [String]
        package let delay: Duration

        package init(zones: [String], delay: Duration) {
            self.zones = zones
            self.delay = delay
        }

        package func joins(_ one: String, _ other: String) -> Bool {
            zones == [one, other] || zones == [other, one]
        }
    }

    /// Between zones that are not among the pairs.
    package var standard = Duration.zero
    package var pairs: [Pair] = []

    package init() {}

    package func delay(between one: String, _ other: String) -> Duration {
        one == other ? .zero : pairs.first { $0.joins(one, other) }?.delay ?? standard
    }

    /// The delays from `zone` to each of the other `zones`.
    package func delays(from zone: String, among zones: [String]) -> [Duration] {
        zones.filter { $0 != zone }.map { delay(between: zone, $0) }
    }

    package func longest(among zones: [String]) -> Duration {
        zones.flatMap { delays(from: $0, among: zones) }.max() ?? .zero
    }

}
