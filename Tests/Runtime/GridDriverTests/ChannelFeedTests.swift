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
}
