import GridDeterminism

/// What a read found.
enum ReadOutcome {
    case hit
    /// No entry, not even a tombstone.
    case absent
    case deleted
    case expired

    /// Classifies the result of a look-up.
    @inline(__always)
    init(reading entry: Entry?, _ fences: @autoclosure () -> TagFences, _ hasPassed: (WallTime) -> Bool) {
        guard let entry else {
            self = .absent
            return
        }
        self =
            entry.isTombstone || entry.isInvalidated(by: fences())
            ? .deleted : entry.hasExpired(hasPassed) ? .expired : .hit
    }
}
