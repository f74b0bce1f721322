import GridCollections
import GridReplication
import Testing

@testable import GridDriver

@Suite("Messages of other members")
struct ChannelFeedTests {
    @Test("The thousandth message reaches the observer at the same stack depth as the first")
    func constantDepth() {
        let feed = ChannelFeed()
        let addresses = Locked<[Int]>([])
        feed.observe { _ in
            var marker = 0
            let address = withUnsafeMutablePointer(to: &marker) { Int(bitPattern: $0) }
            addresses.withLock { $0.append(address) }
        }

        for _ in 0..<1_000 { feed.pass([ChannelMessage(channel: [1], content: [2])]) }

        let seen = addresses.withLock { $0 }
        #expect(seen.count == 1_000)
        #expect(seen.first == seen.last)
    }

    @Test("Of messages with one identity only the first is passed on, and all that have none")
    func repetitions() {
        let feed = ChannelFeed()
        let seen = Locked<[UInt64?]>([])
        feed.observe { message in seen.withLock { $0.append(message.identity) } }

        feed.pass([1, nil, 2, 1, nil, 2].map { ChannelMessage(channel: [1], content: [2], identity: $0) })

        #expect(seen.withLock { $0 } == [1, nil, 2, nil])
    }
}
