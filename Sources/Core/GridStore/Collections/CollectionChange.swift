package import GridDeterminism
package import GridVersioning

/// The version and expiry that a ``CollectionOperation`` gives to its collection.
package struct CollectionChange: Hashable, Sendable {
    /// The collection's new version if the operation changes it; `nil` for an operation that may only read.
    package let version: Version?
    package let expiry: WallTime?

    package init(version: Version?, expiry: WallTime?) {
        self.version = version
        self.expiry = expiry
    }
}

/// What a store has done with a ``CollectionChange``.
package struct CollectionReport: Sendable {
    package var result: CollectionResult
    /// The version that was stored; `nil` when nothing has changed.
    package var version: Version?

    package init(result: CollectionResult, version: Version? = nil) {
        self.result = result
        self.version = version
    }
}
