private import Synchronization

/// Flags for the features that must see every client command of a node; usually none is set, and a check costs one atomic load.
final class Supervision: Sendable {
    enum Reason: UInt8 {
        case monitor
        case slowLog
        case pause
        case keyEvents
        case recording
        case drain
        case shortage
    }

    private let reasons = Atomic<UInt8>(0)

    var isIdle: Bool { reasons.load(ordering: .relaxed) == 0 }

    subscript(reason: Reason) -> Bool {
        get { reasons.load(ordering: .relaxed) & 1 << reason.rawValue != 0 }
        set {
            if newValue {
                reasons.bitwiseOr(1 << reason.rawValue, ordering: .relaxed)
            } else {
                reasons.bitwiseAnd(~(1 << reason.rawValue), ordering: .relaxed)
            }
        }
    }
}
