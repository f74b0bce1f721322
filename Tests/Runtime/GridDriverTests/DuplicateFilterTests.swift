import GridCollections
import GridReplication
import Testing

@testable import GridDriver
@testable import GridNode

@Suite("Messages of other members")
struct DuplicateFilterTests {
    private let inbox = MessageInbox()

    init() { inbox.filter(by: DuplicateFilter().admits) }

    private func deliver(_ number: Int, identity: UInt64?) {
        let message = ChannelMessage(channel: [1], content: [2], identity: identity)
        inbox.deliver(
            [
                NumberedMessage(
                    number: UInt64(number + 1), reportNumber: NumberedMessage.anyReport, message: message)
            ], of: 1)
    }

    @Test("The thousandth message reaches the observer at the same stack depth as the first")
    func constantDepth() {
        let addresses = Locked<[Int]>([])
        inbox.add(
            MessageInbox.Observer { _ in
                var marker = 0
                let address = withUnsafeMutablePointer(to: &marker) { Int(bitPattern: $0) }
                addresses.withLock { $0.append(address) }
            })

        for number in 0..<1_000 { deliver(number, identity: nil) }

        let seen = addresses.withLock { $0 }
        #expect(seen.count == 1_000)
        #expect(seen.first == seen.last)
    }

    @Test("Of messages with one identity only the first is passed on, and all that have none")
    func repetitions() {
        let seen = Locked<[UInt64?]>([])
        inbox.add(
            MessageInbox.Observer { numbered in seen.withLock { $0.append(numbered.message.identity) } })

        for (number, identity) in ([1, nil, 2, 1, nil, 2] as [UInt64?]).enumerated() {
            deliver(number, identity: identity)
        }

        #expect(seen.withLock { $0 } == [1, nil, 2, nil])
    }
}
