/// Limits on the size of a document, which apply to untrusted input too.
package enum DocumentLimits {
    package static let fileSizeInBytes = 1 << 20
    /// The maximum nesting depth of lists and maps.
    package static let depth = 64
    /// The maximum number of scalars, lists and maps, not counting keys.
    package static let nodeCount = 100_000
    /// The maximum size of one value after its variables are expanded.
    package static let expandedValueSizeInBytes = 1 << 17
    /// How many problems a report lists one by one.
    package static let shownProblemCount = 100
}
