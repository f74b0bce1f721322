import Testing

@testable import GridNode

@Suite("Patience with batches")
struct RetransmissionTimeoutTests {
    @Test("An owner that answers at once is given a second, and a slow one several times as long as it takes")
    func followsAnswers() {
        var patience = RetransmissionTimeout()
        #expect(patience.timeout(atMost: .seconds(5)) == .seconds(1))

        patience.confirmed(after: .milliseconds(2))
        #expect(patience.timeout(atMost: .seconds(5)) == .seconds(1))

        patience.confirmed(after: .milliseconds(600))
        #expect(patience.timeout(atMost: .seconds(5)) == .milliseconds(2_400))
    }

    @Test("It doubles with each batch that counts as lost, up to its limit")
    func doubles() {
        var patience = RetransmissionTimeout()

        let timeouts = (0..<4).map { _ in
            let timeout = patience.timeout(atMost: .seconds(5))
            patience.expired(after: timeout)
            return timeout
        }

        #expect(timeouts == [.seconds(1), .seconds(2), .seconds(4), .seconds(5)])
    }

    @Test("One slow answer is forgotten while later ones are fast")
    func forgets() {
        var patience = RetransmissionTimeout()
        patience.confirmed(after: .seconds(3))

        for _ in 0..<20 { patience.confirmed(after: .milliseconds(1)) }

        #expect(patience.timeout(atMost: .seconds(5)) == .seconds(1))
    }
}
