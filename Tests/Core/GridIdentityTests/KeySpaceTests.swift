import GridIdentity
import Testing

@Suite("The names under which keys are kept")
struct KeySpaceTests {
    private static let escape: [UInt8] = [0xFF, 0x00, 0x64, 0x62, 0x30, 0x3A, 0xA0, 0x1B]

    /// Every sequence of up to three pieces that matter to the encoding.
    private static var samples: [[UInt8]] {
        let pieces: [[UInt8]] = [[], [0xFF], [0], [1], [15], [16], [0xFF, 1], escape, Array("{tag}".utf8)]
        return pieces.flatMap { first in pieces.flatMap { second in pieces.map { first + second + $0 } } }
    }

    @Test("Any bytes are a key of their own key space, and come back from their name", arguments: [0, 1, 15])
    func keys(number: Int64) throws {
        let space = try #require(KeySpace(number: number))

        #expect(Self.samples.filter { space.key(named: space.name(of: $0)) != $0 } == [])
    }

    @Test("Any stored name is that of a key")
    func names() {
        let unreachable = Self.samples.filter { name in
            KeySpace(of: name.span).name(of: KeySpace.key(named: name)) != name
        }

        #expect(unreachable == [])
    }

    @Test("A name in key space 0 has the slot of its key")
    func slots() {
        let moved = Self.samples.filter { key in
            let name = KeySpace.zero.name(of: key)
            return KeySlot(of: name.span) != KeySlot(of: key.span)
        }

        #expect(moved == [])
    }

    @Test("Only what looks like a name of another key space is escaped")
    func encoding() {
        let unchanged: [[UInt8]] = [
            [0x61], [0xFF], [0xFF, 0, 1], [0xFF, 16], [0xFF, 0xFF, 1], Self.escape + [1],
        ]
        let escaped: [[UInt8]] = [[0xFF, 1], [0xFF, 15, 0x61], Self.escape + [0xFF, 1]]

        #expect(unchanged.map(KeySpace.zero.name) == unchanged)
        #expect(escaped.map(KeySpace.zero.name) == escaped.map { Self.escape + $0 })
    }
}
