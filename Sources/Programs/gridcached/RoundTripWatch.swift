import GridAdmin
import GridConfiguration
import GridDeterminism
import GridDocument
import GridDriver
import GridIdentity
import GridMembership
import GridNode

/// Decides what to log about settings that are too short for the round trips that the node measures.
///
/// It reads no clock: the daemon hands it the longest round trip every ``interval``.
struct RoundTripWatch {
    /// A setting that has to span some round trips.
    private struct Need: Sendable {
        let path: String
        let roundTripCount: Int
        /// `nil` when the setting has no effect.
        let value: @Sendable (MemberSettings) -> Duration?
        var proviso = ""
    }

    static let interval = Duration.seconds(2)
    /// How many samples in a row must agree, so that a pause of a member is not taken for distance.
    private static let sampleCount = 5

    private static let needs = [
        Need(path: "write_timeout", roundTripCount: 10, value: { $0.dataPlane.writeTimeout }),
        Need(path: "read_timeout", roundTripCount: 5, value: { $0.dataPlane.readTimeout }),
        Need(
            path: "near_cache_ttl", roundTripCount: 4,
            value: { $0.nearCache.capacity > 0 && !$0.readsFromPrimary ? $0.nearCache.lifetime : nil }),
        Need(
            path: "failure_timeout", roundTripCount: 2, value: { $0.membership.failureTimeout },
            proviso: " (and probe_interval no shorter)"),
    ]

    private let configuration: SidecarConfiguration
    private var samples: [Duration] = []
    /// For each setting with an active warning, the round trip at which it was logged.
    private var warnings: [String: Duration] = [:]

    init(_ configuration: SidecarConfiguration) { self.configuration = configuration }

    /// Takes the next sample, which is zero while nothing is measured; returns the new warnings and recoveries to log.
    mutating func observe(_ roundTrip: Duration) -> [LogEvent] {
        guard roundTrip > .zero else { return [] }
        samples = samples.suffix(Self.sampleCount - 1) + [roundTrip]
        guard samples.count == Self.sampleCount, let shortest = samples.min(), let longest = samples.max()
        else { return [] }
        return Self.needs.compactMap { need in
            guard let value = need.value(configuration.memberSettings) else { return nil }
            let (limit, warned) = (value / need.roundTripCount, warnings[need.path])
            if shortest > limit, shortest >= (warned ?? .zero) * 2 {
                warnings[need.path] = shortest
                return LogEvent(.warn, "round_trip.too_long").with(
                    "round_trip_ms", shortest.roundedMilliseconds
                )
                .with("setting", need.path).with("value", ScalarSpelling.duration(value))
                .with("remedy", remedy(for: need, at: shortest))
            }
            guard warned != nil, longest <= limit * 4 / 5 else { return nil }
            warnings[need.path] = nil
            return LogEvent(.info, "round_trip.recovered").with("round_trip_ms", longest.roundedMilliseconds)
                .with("setting", need.path)
        }
    }

    /// Suggests a value with a 25% margin, rounded up to 100 ms, and also the `wan` profile if that would suffice.
    private func remedy(for need: Need, at roundTrip: Duration) -> String {
        let needed = roundTrip * need.roundTripCount
        let ample = Duration.milliseconds(((needed * 5 / 4).roundedMilliseconds + 99) / 100 * 100)
        let remedy = "set \(need.path) to \(ScalarSpelling.duration(ample))\(need.proviso)"
        var wan = configuration
        wan.adopt(.wan)
        // A value that is set overrides the profile.
        guard configuration.origin(of: need.path) == .standard,
            need.value(wan.memberSettings) ?? .zero >= needed
        else { return remedy }
        return remedy + ", or membership.profile to wan"
    }
}

extension Duration {
    /// Rounded up.
    fileprivate var roundedMilliseconds: Int { Int((wholeNanoseconds + 999_999) / 1_000_000) }
}
