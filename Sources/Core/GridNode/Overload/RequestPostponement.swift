import GridDeterminism
import GridLink
import GridReplication
import GridStore
import GridVersioning

/// Decides which requests are postponed; see ``GridReplication/RequestSize``.
///
/// The reply costs a few bytes, and the peer begins the request again with a new timeout. Silence would be cheaper for a late request,
/// but then a wrong clock could fail every one.
struct RequestPostponement {
    /// A value up to this length is sent unless its request is late.
    static var smallByteCount: Int { RequestSize.smallByteCount }
    private static var largeByteCount: Int { RequestSize.largeByteCount }
    /// A connection with this many unsent bytes is backed up, and only small values are sent on it.
    private static let backlogByteCount = 1 << 20

    /// Half of the timeout, after which a request is late; the other half is left for the reply.
    private let maximumAgeInMilliseconds: UInt64

    init(_ configuration: DataPlaneConfiguration) {
        let timeout = min(configuration.readTimeout, configuration.writeTimeout)
        maximumAgeInMilliseconds = max(timeout.wholeNanoseconds / 2_000_000, 1)
    }

    /// Whether the requests of a message have waited too long, so that all of them are postponed, however small.
    @inline(__always)
    func isLate(_ message: PeerMessage, at wall: WallTime) -> Bool {
        wall.milliseconds > message.header.clock.wall.milliseconds &+ maximumAgeInMilliseconds
    }

    /// From when a message is late, in nanoseconds of the monotonic clock; zero if it is already.
    @inline(__always)
    func lateTime(of message: PeerMessage, at now: Moment) -> UInt64 {
        guard !isLate(message, at: now.wall) else { return 0 }
        // A stamp may be ahead of this node's clock.
        let age = now.wall.milliseconds - min(message.header.clock.wall.milliseconds, now.wall.milliseconds)
        return now.instant.nanoseconds &+ (maximumAgeInMilliseconds &- age &+ 1) &* 1_000_000
    }

    /// Whether an answer with so many bytes of values is held back; a late request gets only one without values.
    static func withholds(
        byteCount: Int, isLate: Bool = false, on link: LinkID, of links: borrowing LinkTable
    ) -> Bool {
        isLate && byteCount > 0
            || byteCount > smallByteCount && byteCount > limit(isBackedUp: isBackedUp(link, of: links))
    }

    private static func limit(isBackedUp: Bool) -> Int { isBackedUp ? smallByteCount : largeByteCount }

    /// The size with which a forwarded request is postponed instead of being executed here; `nil` if it is not.
    ///
    /// This node's own users are postponed too, so that they have room for the answer before they get it.
    static func byteCount(
        of forwarded: borrowing ForwardedRequest, at replica: Replica, _ links: borrowing LinkTable,
        _ wall: WallTime
    ) -> Int? {
        switch forwarded.postponability {
        case .never:
            return nil
        case .ifCrowded:
            return !forwarded.isForUser && isCrowded(links, at: replica) ? 0 : nil
        case .ifLarge:
            var isBackedUp = false
            if case .peer(let link, _) = forwarded.client { isBackedUp = Self.isBackedUp(link, of: links) }
            var limit = limit(isBackedUp: isBackedUp)
            if forwarded.hasSeveralSlots, !forwarded.isForUser {
                limit = min(limit, jointByteCount(at: replica))
            }
            return AnswerEstimate(replica: replica, wall: wall).byteCount(
                of: forwarded, exceeding: limit, distrustsScripts: isBackedUp)
        }
    }

    /// The largest answer to a joint part of a transaction; beyond it each slot is asked by itself, since an answer is cut off
    /// after the length of one value.
    static func jointByteCount(at replica: Replica) -> Int {
        replica.store.configuration.maximumValueByteCount / 2
    }

    /// Whether a plane has so much to send to all its peers together that no further large answer may be added.
    ///
    /// Unless memory is tight, the limit exceeds one value, so that a single slow peer does not hold up the answers to the others.
    static func isCrowded(_ links: borrowing LinkTable, at replica: Replica) -> Bool {
        let memoryLimit = replica.store.memoryLimitInBytes
        let oneValue = replica.store.configuration.maximumValueByteCount + backlogByteCount
        return links.byteCountBeforeAnswers > max(min(oneValue, memoryLimit / 8), memoryLimit / 64)
    }

    static func isBackedUp(_ link: LinkID, of links: borrowing LinkTable) -> Bool {
        links.byteCountBeforeAnswer(on: link) >= backlogByteCount
    }
}
