import Synchronization

/// Whether a node serves clients, and whether it is leaving.
enum Lifecycle: UInt8, AtomicRepresentable, Sendable {
    case serving
    /// The node hands off its slots, and has not announced its leave yet.
    case handingOff
    /// The node hands off its slots, and refuses clients.
    case closing
    /// The node has announced its leave, or another process has taken its name.
    case stopped

    enum Event {
        case beginLeaving, announceLeaving, refuseRequests
        /// The process that seemed to have replaced this node has turned out to be an earlier one.
        case acceptRequests
    }

    var acceptsRequests: Bool { rawValue <= Self.handingOff.rawValue }

    var isLeaving: Bool { self == .handingOff || self == .closing }

    func after(_ event: Event) -> Lifecycle {
        switch event {
        case .beginLeaving: acceptsRequests ? .handingOff : .closing
        case .announceLeaving: acceptsRequests ? .serving : .stopped
        case .refuseRequests: isLeaving ? .closing : .stopped
        case .acceptRequests: isLeaving ? .handingOff : .serving
        }
    }
}
