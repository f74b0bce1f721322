import GridIdentity
import GridLink
import GridMembership
import GridReplication
import GridWire

/// Says in words what frames are about, for people who look at messages.
enum FrameAccount {
    /// The kind of the frames that carry membership messages.
    private static let membershipKind: UInt8 = 16
    private static let partitionHistoryKind: UInt8 = 17
    /// The sender's clock and mark, before a membership message.
    private static let prefixByteCount = 12
    /// How many claims are spelled out.
    private static let claimLimit = 4

    /// What the frames in `bytes` are; bytes that are no whole frames are called so.
    static func text(of bytes: [UInt8]) -> String {
        var parts: [(text: String, count: Int)] = []
        var offset = 0
        while offset < bytes.count {
            guard offset + FrameHeader.byteCount <= bytes.count else { return "partial frame" }
            let length = bytes[offset..<offset + 4].reduce(0) { $0 << 8 | Int($1) }
            let start = offset + FrameHeader.byteCount
            guard start + length <= bytes.count else { return "partial frame" }
            let text = name(kind: bytes[offset + 5], payload: bytes[start..<start + length])
            if let last = parts.indices.last, parts[last].text == text {
                parts[last].count += 1
            } else {
                parts.append((text, 1))
            }
            offset = start + length
        }
        return parts.map { $0.count > 1 ? "\($0.count) × \($0.text)" : $0.text }.joined(separator: ", ")
    }

    private static func name(kind: UInt8, payload: ArraySlice<UInt8>) -> String {
        switch kind {
        case HandshakeKind.hello: "hello"
        case HandshakeKind.welcome: "welcome"
        case HandshakeKind.refusal: "refusal"
        case HandshakeKind.ping: "keepalive"
        case HandshakeKind.pong: "keepalive reply"
        case HandshakeKind.fragment: "fragment"
        case HandshakeKind.fragmentAcknowledgement: "fragment ack"
        case membershipKind: membership(Array(payload.dropFirst(prefixByteCount)))
        case partitionHistoryKind: "lineage"
        case DataKind.requestBatch: "requests"
        case DataKind.requestBatchReply: "replies"
        case DataKind.replicate, DataKind.replicateWithDeltas: "batch"
        case DataKind.replicated: "batch ack"
        case DataKind.read: "read"
        case DataKind.readAnswer: "read reply"
        case DataKind.watermark: "watermark request"
        case DataKind.watermarkAnswer: "watermark reply"
        case DataKind.boundedRead: "bounded read"
        case DataKind.boundedAnswer: "bounded read reply"
        case DataKind.clusterQuery: "cluster query"
        case DataKind.clusterQueryAnswer: "cluster query reply"
        case DataKind.messages: "publish"
        case DataKind.messageReceipt: "publish reply"
        case DataKind.unsupported: "unsupported"
        case DataKind.replicaQuery: "inquiry"
        case DataKind.replicaQueryResponse: "inquiry reply"
        case DataKind.forwardedRequest: "request to primary"
        case DataKind.forwardedAnswer: "reply from primary"
        case DataKind.slotClaim: "slot claim"
        case DataKind.slotClaimAnswer: "slot claim reply"
        case DataKind.hotKeys: "hot keys"
        case DataKind.missingHotKeys: "missing hot keys"
        case DataKind.hotEntries: "hot entries"
        case DataKind.collectionPart: "collection part"
        case DataKind.collectionPartAnswer: "collection part reply"
        case DataKind.flush: "flush"
        case DataKind.flushAnswer: "flush reply"
        case DataKind.barrier: "barrier"
        case DataKind.barrierAnswer: "barrier reply"
        case DataKind.drain: "drain"
        case DataKind.drainAnswer: "drain reply"
        case DataKind.compressed: "compressed message"
        default: "frame of kind \(kind)"
        }
    }

    private static func membership(_ bytes: [UInt8]) -> String {
        let decoded: MembershipMessage?
        do throws(WireError) {
            decoded = try MembershipMessage.decode(bytes.span)
        } catch {
            return "malformed membership message"
        }
        guard let message = decoded else { return "membership message of a newer version" }
        let claims = message.claims.filter { $0.member.state != .alive }
        let rumors = claims.prefix(claimLimit).map { "\($0.member.id.name) is \($0.member.state)" }
        let more = claims.count > claimLimit ? ["\(claims.count - claimLimit) more"] : []
        let told = rumors + more
        return name(of: message.content) + (told.isEmpty ? "" : " (\(told.joined(separator: ", ")))")
    }

    private static func name(of content: MembershipMessage.Content) -> String {
        switch content {
        case .ping: "ping"
        case .acknowledgement: "ack"
        case .pingRequest(_, let target, _, _): "ping-req \(target.name)"
        case .relayedAcknowledgement: "indirect ack"
        case .negativeAcknowledgement: "nack"
        case .gossip: "gossip"
        case .pushPullRequest: "push-pull request"
        case .pushPullReply: "push-pull reply"
        case .pushPullRemainder: "push-pull remainder"
        }
    }
}
