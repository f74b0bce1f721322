import GridAdmin
import GridConfiguration
import GridDeterminism
import GridMembership
import GridNode
import Testing

@testable import gridcached

@Suite("Settings that are too short for the round trips")
struct RoundTripWatchTests {
    private var configuration = SidecarConfiguration()

    /// The lines, without their time, when each round trip in milliseconds is seen `count` times in a row.
    private func lines(_ roundTrips: Int..., count: Int = 10) -> [String] {
        var watch = RoundTripWatch(configuration)
        return roundTrips.flatMap { repeatElement($0, count: count) }
            .flatMap { watch.observe(.milliseconds($0)) }
            .map { String($0.text(at: WallTime(milliseconds: 0)).drop { $0 != " " }.dropFirst()) }
    }

    @Test("A warning names the round trip, the setting, and a value or the profile that would do")
    func warning() {
        #expect(
            lines(160) == [
                "warn round_trip.too_long round_trip_ms=160 setting=write_timeout value=1s "
                    + #"remedy="set write_timeout to 2s, or membership.profile to wan""#,
                "warn round_trip.too_long round_trip_ms=160 setting=read_timeout value=500ms "
                    + #"remedy="set read_timeout to 1s, or membership.profile to wan""#,
            ])
        #expect(lines(240).first?.hasSuffix(#"remedy="set write_timeout to 3s""#) == true)
    }

    @Test(
        "Each profile allows the round trip that its timeouts are made for, and no more",
        arguments: zip([MembershipProfile.lan, .wan, .local, .fast], [100, 200, 100, 100]))
    mutating func profiles(profile: MembershipProfile, limit: Int) {
        configuration.adopt(profile)
        configuration.member.nearCache.capacity = 1

        #expect(configuration.member.dataPlane.longestRoundTrip == .milliseconds(limit))
        #expect(lines(limit) == [])
        #expect(lines(limit + 1).count == 2)
    }

    @Test("The failure timeout needs two round trips, and the near cache four while it is on")
    mutating func otherSettings() {
        configuration.membership.parameters.failureTimeout = .milliseconds(100)
        configuration.member.nearCache.lifetime = .milliseconds(200)
        #expect(lines(51).map { $0.split(separator: " ")[3] } == ["setting=failure_timeout"])

        configuration.member.nearCache.capacity = 1
        #expect(lines(50) == [])
        #expect(lines(51).first?.contains("setting=near_cache_ttl") == true)

        configuration.member.readsFromPrimary = true
        #expect(lines(51).count == 1)
    }

    @Test("A short spike is no reason for a warning")
    func spike() {
        #expect(lines(20, 900, 20, 900, 20, count: 4) == [])
    }

    @Test("A warning comes again only when the round trip has doubled, or has recovered in between")
    mutating func hysteresis() {
        configuration.member.dataPlane.readTimeout = .seconds(60)

        let heads = lines(110, 90, 110, 0, 219, 220, 80, 110).map {
            $0.split(separator: " ")[1...2].joined(separator: " ")
        }

        #expect(
            heads == [
                "round_trip.too_long round_trip_ms=110", "round_trip.too_long round_trip_ms=220",
                "round_trip.recovered round_trip_ms=80", "round_trip.too_long round_trip_ms=110",
            ])
    }
}
