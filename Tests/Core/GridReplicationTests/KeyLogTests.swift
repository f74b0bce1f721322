import GridCollections
import GridDeterminism
import GridIdentity
import Testing

@testable import GridReplication

@Suite("The log of changed keys")
struct KeyLogTests {
    @Test(
        "It gives out what a plain list does, through bursts, returns and releases",
        arguments: 1...8 as ClosedRange<UInt64>)
    func model(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var (log, group, list, released) = (KeyLog(), KeyLog.Group(), [[UInt8]](), 0)
        func add(_ number: Int) {
            // Few hashes, so that chains are long.
            let (key, hash) = (bytes("key-\(number)"), UInt32(number % 257))
            let change = KeyChange(slot: KeySlot(index: 0), number: UInt64(list.count))
            let isJoined = log.join(change, forKey: key.span, hash: hash)
            #expect(isJoined == list[log.cursor...].contains(key))
            guard !isJoined else { return }
            log.append(change, forKey: key.span, hash: hash)
            list.append(key)
        }

        if seed == 1 { for number in 0..<1_100 { add(number) } }
        for _ in 0..<600 {
            add(random.next(below: 40))
            guard random.next(below: 3) == 0 else { continue }
            let start = log.cursor
            log.take(below: UInt64(start + 1 + random.next(below: 24)), into: &group)
            let (keys, takenCount) = (group.keys, group.changes.count)
            #expect(
                group.changes.map { [UInt8](copying: keys.span.extracting($0.key)) }
                    == Array(list[start..<log.cursor]))
            add(random.next(below: 40))
            log.giveBack(random.next(below: takenCount / 2 + 1))
            released += random.next(below: log.cursor - released + 1)
            log.release(before: released)

            #expect((released..<list.count).suffix(50).allSatisfy { log.key(at: $0) == list[$0] })
            #expect(log.count == list.count - log.cursor)
            #expect(log.keyByteCount == list[log.cursor...].reduce(0) { $0 + $1.count })
        }
    }
}
