/// Checks that no message makes its receiver send many.
///
/// Otherwise a few members could keep each other and the network busy for ever with what one of them said.
package struct FloodChecker {
    /// How many messages a machine has received and sent since its start.
    package struct Traffic: Hashable, Sendable {
        package var receivedCount: UInt64
        package var sentCount: UInt64

        package init(receivedCount: UInt64, sentCount: UInt64) {
            self.receivedCount = receivedCount
            self.sentCount = sentCount
        }
    }

    /// How many messages one message may cause.
    ///
    /// It is answered, its sender is asked for what is seen differently, and is told what it seems not to know. Bytes that
    /// hold no message may cause as many: a damaged connection ends, and that is a reason to look for the member.
    package static let greatestConsequence: UInt64 = 3

    package init() {}

    /// Compares what a member had received and sent before it handled some bytes with what it has now.
    package func check(from former: Traffic, to latest: Traffic, of member: Int) -> String? {
        let receivedCount = latest.receivedCount - former.receivedCount
        let sentCount = latest.sentCount - former.sentCount
        guard sentCount > max(1, receivedCount) * Self.greatestConsequence else { return nil }
        return
            "\(ClusterLayout.memberName(member)) sent \(sentCount) messages in response to \(receivedCount)"
    }
}
