/// Why something could not be saved or read, in a sentence for operators.
package struct SnapshotError: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Kind: Hashable, Sendable {
        /// The folder or the bucket cannot be used now.
        case unavailable
        /// An object is missing, or is not what was written.
        case damaged
        /// A later release has written it.
        case newerFormat
        /// The cluster is in no state for it.
        case refused
    }

    package let kind: Kind
    package let description: String

    package init(_ kind: Kind, _ description: String) {
        self.kind = kind
        self.description = description
    }

    static func damaged(_ name: String, _ reason: String) -> SnapshotError {
        SnapshotError(.damaged, "\(name) is damaged: \(reason)")
    }
}
