import Synchronization

/// Whether a node serves its users, and whether it is on its way out.
enum Lifecycle: UInt8, AtomicRepresentable, Sendable {
    case serving
    /// It hands over what it owns, and the others have not been told that it leaves.
    case handingOff
    /// The same, and it refuses its users.
    case closing
    /// It has said good-bye, or another process has its name.
    case stopped

    enum Event {
        case beginLeaving, announceLeaving, refuseRequests
        /// The process that seemed to have replaced it is a former one.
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
