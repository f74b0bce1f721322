/// Counts the members that a node waits for before it is first ready.
///
/// Once it has seen enough, it never waits again: otherwise losing members would make the remaining ones unready.
package struct InitialMembers: Sendable {
    private let minimumCount: Int
    /// How many more members the node has to see.
    package private(set) var awaitedCount: Int

    /// `minimumCount` includes the node itself.
    package init(minimumCount: Int) {
        self.minimumCount = minimumCount
        awaitedCount = max(0, minimumCount - 1)
    }

    /// Updates the count from the number of members that are live now.
    package mutating func note(liveCount: Int) {
        if awaitedCount > 0 { awaitedCount = max(0, minimumCount - liveCount) }
    }
}
