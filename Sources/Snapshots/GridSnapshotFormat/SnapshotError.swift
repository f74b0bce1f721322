/// Why something could not be saved or read, in a sentence for operators.
package struct SnapshotError: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Kind: Hashable, Sendable {
        /// The folder or the bucket cannot be used now.
        case unavailable
        /// An object is missing, or is not what was written.
        case damaged
        /// The object has a later format version than this release reads.
        case newerFormat
        /// The state of the cluster does not permit the operation.
        case refused
    }

    package let kind: Kind
    package let description: String
    /// Whether the server has answered that it is overloaded, or the like, so that waiting is likely to help.
    package let isTransient: Bool

    package init(_ kind: Kind, _ description: String, isTransient: Bool = false) {
        self.kind = kind
        self.isTransient = isTransient
        self.description = description
    }

    static func missing(_ name: String) -> SnapshotError { SnapshotError(.damaged, "\(name) is missing") }

    package static func damaged(_ name: String, _ reason: String) -> SnapshotError {
        SnapshotError(.damaged, "\(name) is damaged: \(reason)")
    }
}
