import Testing

@testable import GridNode

@Suite("Retransmission timeout")
struct RetransmissionTimeoutTests {
    @Test("An owner that answers at once is given a second, and a slow one several times as long as it takes")
    func followsAnswers() {
        var retransmission = RetransmissionTimeout()
        #expect(retransmission.timeout(atMost: .seconds(5)) == .seconds(1))

        retransmission.confirmed(after: .milliseconds(2))
        #expect(retransmission.timeout(atMost: .seconds(5)) == .seconds(1))

        retransmission.confirmed(after: .milliseconds(600))
        #expect(retransmission.timeout(atMost: .seconds(5)) == .milliseconds(2_400))
    }

    @Test("It doubles with each batch that counts as lost, up to its limit")
    func doubles() {
        var retransmission = RetransmissionTimeout()

        let timeouts = (0..<4).map { _ in
            let timeout = retransmission.timeout(atMost: .seconds(5))
            retransmission.expired(after: timeout)
            return timeout
        }

        #expect(timeouts == [.seconds(1), .seconds(2), .seconds(4), .seconds(5)])
    }

    @Test("One slow answer is forgotten while later ones are fast")
    func forgets() {
        var retransmission = RetransmissionTimeout()
        retransmission.confirmed(after: .seconds(3))

        for _ in 0..<20 { retransmission.confirmed(after: .milliseconds(1)) }

        #expect(retransmission.timeout(atMost: .seconds(5)) == .seconds(1))
    }
}
