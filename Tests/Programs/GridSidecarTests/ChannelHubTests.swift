import GridReplication
import Testing

@testable import GridCommands
@testable import GridSidecar

@Suite("Messages on their way to listeners")
struct ChannelHubTests {
    @Test("Each listener gets a message, and once more for each pattern that matches")
    func listeners() {
        let message = ChannelMessage(channel: Array("news".utf8), content: Array("hello".utf8))
        let hub = ChannelHub()
        let (news, pattern) = (Topic(of: message), Topic(.pattern, Array("n*".utf8)))
        hub.apply([SubscriptionChange(topic: news, isListening: true)], of: 1) { _, _ in }
        hub.apply([news, pattern].map { SubscriptionChange(topic: $0, isListening: true) }, of: 2) { _, _ in }

        #expect(hub.deliver(message) == 3)
        #expect(hub.deliver(ChannelMessage(channel: Array("now".utf8), content: [])) == 1)
        #expect(hub.channels(.channel) == [message.channel])
        #expect(hub.listenerCount(of: news) == 2)
        #expect(hub.patternCount == 1)

        for listener in [Int64(1), 2] {
            hub.apply(
                [news, pattern].map { SubscriptionChange(topic: $0, isListening: false) }, of: listener
            ) { _, _ in }
        }
        #expect(hub.deliver(message) == 0)
        #expect(hub.channels(.channel) == [])
    }

    @Test(
        "A subscription gets the messages that it was counted for: no earlier one, and also those under way at its end"
    )
    func counting() {
        let message = ChannelMessage(channel: Array("news".utf8), content: [])
        let (hub, news) = (ChannelHub(), Topic(of: message))
        hub.apply([SubscriptionChange(topic: news, isListening: true)], of: 1) { _, _ in }
        let counted = hub.countReceivers(of: news)

        hub.apply([SubscriptionChange(topic: news, isListening: true)], of: 2) { _, _ in }
        hub.apply([SubscriptionChange(topic: news, isListening: false)], of: 1, retiring: true) { _, _ in }

        #expect(counted.count == 1 && hub.deliver(message, countedAt: counted.version) == 1)
        #expect(hub.countReceivers(of: news).count == 1)
        hub.removeRetired([news], of: 1)
        #expect(hub.deliver(message, countedAt: counted.version) == 0)
        #expect(hub.deliver(message, countedAt: hub.makeReportNumber()) == 1)
    }
}
