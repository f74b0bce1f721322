import GridReplication
import GridStore

/// How a pipelined command is ordered against those of the same client for other keys.
///
/// Requests for different keys go to different primaries, so each one that waits costs a round trip. Only the commands wait by which
/// clients coordinate with each other.
enum Precedence: Sendable {
    /// It may overlap with its neighbors, unless it turns out to change a lock.
    case plain
    /// It deletes a key or an element, which may be a lock of any kind, so it waits for the earlier changes that are no removals.
    ///
    /// Removals overlap each other, so a pipeline that alternates them with other changes takes two round trips.
    case removal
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
        } else if case .delete = rule.action {
            self = .removal
        } else if rule.operates, let head = OperationHead(operand) {
            if case .remove = head.code { self = .removal }
            guard CollectionOperation.mayAdd(operand) else { return }
            if head.kind == .list || head.kind == .sortedSet { self = .signal }
            if head.kind != .list, head.options.contains(.ifAbsent) { self = .lockAttempt }
        }
    }

    var isSignal: Bool { self == .signal || self == .lockAttempt }
}
