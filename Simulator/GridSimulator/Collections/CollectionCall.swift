import GridDeterminism
import GridReplication
import GridStore
import GridVersioning

/// One call of a ``CollectionClient``, and what came of it.
struct CollectionCall {
    let action: CollectionAction
    let kind: CollectionKind
    let concern: WriteConcern
    var span: CallSpan
    /// `nil` when the call has failed, or its process has ended.
    var reply: Contents.Reply?
    var version: Version?
    /// No later version of the key had been evicted when the call ended.
    var evictedStamp: HybridTimestamp?

    /// Whether the call may have changed the key under a version that the client was not told.
    var isInDoubt: Bool {
        !action.isRead && (reply == nil || action.isReplacement && (version == nil || !span.isBeforeFaults))
    }

    /// Whether the call may have changed the key with this stamp or a later one.
    func mayFollow(_ stamp: HybridTimestamp) -> Bool {
        isInDoubt ? span.stampCeiling >= stamp.wall : version.map { $0.timestamp >= stamp } ?? false
    }

    var account: String {
        "\(action.account) (\(kind.typeName), \(concern)) \(span.account)\(version.map { " as \($0)" } ?? "")"
    }
}
