import GridReplication
import GridStore

/// How a pipelined command is ordered against those of the same client for other keys.
///
/// Requests for different keys go to different primaries, so each one that waits costs a round trip. Only the commands wait by which
/// clients coordinate with each other.
enum Precedence: Sendable {
    /// It may overlap with its neighbors, unless it turns out to change a lock.
    case plain
    /// Another client may act on it, so it waits for the commands before it: it adds to a list or a sorted set.
    case signal
    /// A signal for which later commands wait too, because it may take a lock. Every script counts as one.
    case lockAttempt

    /// The precedence of a command whose request has this operand.
    @inline(__always)
    init(of command: borrowing KeyedCommand, operand: Span<UInt8>) {
        self = .plain
        guard let rule = command.rule, !rule.isRead else { return }
        // An import pipelines `RESTORE` by the million, with conditions and lists.
        if case .single(.restored) = command.reply { return }
        if case .ifAbsent = rule.condition {
            self = .lockAttempt
        } else if rule.operates, let head = OperationHead(operand), CollectionOperation.mayAdd(operand) {
            switch head.kind {
            case .list, .sortedSet: self = .signal
            case .hash: if head.options.contains(.ifAbsent) { self = .lockAttempt }
            case .set: break
            }
        }
    }
}
