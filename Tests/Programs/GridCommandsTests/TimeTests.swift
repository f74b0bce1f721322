import GridDeterminism
import Testing

@testable import GridCommands

@Suite("The time that TIME tells")
struct TimeTests {
    private let start = SessionHarness.start

    @Test("It has the microseconds of the machine, unless the time of the cluster is later")
    func microseconds() {
        let reading = start.milliseconds * 1_000 + 123
        let clock = MicrosecondClock { reading }

        #expect(
            [start, start, start + .seconds(1)].map(clock.next) == [reading, reading + 1, reading + 999_877])
    }

    @Test("It follows a clock that is set back")
    func setBack() {
        let clock = MicrosecondClock()
        _ = clock.next(since: start + .seconds(60))

        #expect(clock.next(since: start) == start.milliseconds * 1_000)
    }

    @Test("A limiter that names requests by it admits its limit within one millisecond", arguments: [5, 100])
    func limiter(limit: Int) throws {
        let client = try LoneNode().connect()
        let script = """
            local clock = redis.call('TIME') local now = clock[1] .. string.format('%06d', clock[2]) \
            if redis.call('ZCARD', KEYS[1]) >= \(limit) then return 0 end \
            return redis.call('ZADD', KEYS[1], now, now) + 1
            """
        let request = "EVAL \(script.replacing(" ", with: "·")) 1 window"

        let replies = (0..<limit + 20).map { _ in client.command(request) }

        #expect(replies == Array(repeating: ":2\r\n", count: limit) + Array(repeating: ":0\r\n", count: 20))
    }
}
