import GridRDB

/// One key of a replay while it is in memory.
final class ReplayedEntry {
    enum State {
        case absent
        case value(any ReplayedValue)
        /// A value that is too large or of another type, and is not kept.
        case omitted(RDBContent)
        /// The result of this command cannot be computed.
        case unknown(String)
    }

    var state = State.absent
    /// In milliseconds since 1970.
    var expiry: UInt64?

    /// `nil` for an absent key.
    var record: ReplayedRecord? {
        get {
            switch state {
            case .absent: nil
            case .value(let value): ReplayedRecord(outcome: .known(.value(value.content)), expiry: expiry)
            case .omitted(let content): ReplayedRecord(outcome: .known(content), expiry: expiry)
            case .unknown(let cause): ReplayedRecord(outcome: .unknown(cause), expiry: expiry)
            }
        }
        set {
            expiry = newValue?.expiry
            state =
                switch newValue?.outcome {
                case nil: .absent
                case .known(.value(let value)): .value(value.replayed)
                case .known(let content): .omitted(content)
                case .unknown(let cause): .unknown(cause)
                }
        }
    }

    var exists: Bool { if case .absent = state { false } else { true } }

    /// Whether the key certainly exists, so that a command that needs an absent key leaves it alone.
    ///
    /// An omitted or unknown value does not count: it may have become empty, and the command is in the log because it took effect.
    var isTaken: Bool { if case .value = state { true } else { false } }

    /// About how much memory the value takes.
    var weight: Int {
        if case .value(let value) = state { value.byteCount + 96 * value.elementCount } else { 0 }
    }

    /// `nil` stands for a value that cannot be computed.
    func replace(with value: (any ReplayedValue)?, by command: String) {
        (state, expiry) = (value.map { .value($0) } ?? .unknown("after \(command.uppercased())"), nil)
    }

    func remove() { (state, expiry) = (.absent, nil) }

    /// Removes a collection without elements, and lets go of a value above the limits.
    func settle(within limits: RDBLimits) {
        guard case .value(let value) = state else { return }
        if value.elementCount == 0 {
            remove()
        } else if value.byteCount > limits.maximumByteCount || value.elementCount > limits.maximumElementCount
        {
            state = .omitted(.oversized)
        }
    }
}
