import GridDeterminism
import GridReplication
package import GridVersioning

/// Checks that a copy carries a stamp that its write was given before it was acknowledged.
///
/// Nobody who passes an entry on stamps it anew, and neither does a primary at which the request waited while a stand-in
/// served it: the write would overtake those that were acknowledged after it.
package struct ProvenanceChecker {
    private let writeTimeout: Duration

    package init(writeTimeout: Duration) {
        self.writeTimeout = writeTimeout
    }

    /// Looks at the version of a copy whose value names `operation`, a blind write.
    ///
    /// `origin`: the process that accepted the operation; it stamps a write of concern `local` that it answers at once.
    package func check(_ version: Version, of operation: OperationRecord, writtenBy origin: OriginTag)
        -> String?
    {
        var copy: String {
            "key-\(operation.key): a copy of operation \(operation.number) carries \(version)"
        }
        if case .update(_, .local) = operation.request, operation.answeredAt == operation.begunAt {
            let isItsOwn = version.origin == origin && version.timestamp > operation.versionFloor
            return isItsOwn ? nil : "\(copy), which its writer \(origin) did not assign"
        }
        guard let acknowledged = operation.knownVersion, let ceiling = operation.stampCeiling else {
            return nil
        }
        // Under other faults an attempt that was given up may still be carried out until it times out.
        let latest = operation.isOrdered ? ceiling : ceiling + writeTimeout
        guard version > acknowledged, version.timestamp.wall > latest else { return nil }
        return "\(copy), which was assigned after it was acknowledged as \(acknowledged)"
    }
}
