import GridDeterminism
import GridReplication
import GridSimulatedCluster
import GridVersioning

/// The rule `ownWrites` for one key that is written with the concern `local`, and so has no sequential model.
///
/// Such writes are ordered by timestamp alone. Once a node has acknowledged one, it reads that version or a later one, and misses
/// only if something later may have removed the key.
///
/// A read is excused if a store has evicted an entry of the slot that is at least as new as the write.
struct LocalWrites {
    /// The newest write that a node has acknowledged.
    private struct Write {
        let node: Int
        let version: Version
        let begunAt: Instant
        var end: KeyEvent.Point
        /// From when on the key is gone by this write.
        let expiry: WallTime
        /// Whether this or an earlier write of the node had the concern `local`.
        var isLocal: Bool
        /// Whether the node has since acknowledged a `local` delete that found nothing, and so named no version.
        var isDeleted = false
    }

    /// At most one for each process.
    private var writes: [Write] = []
    /// No change that has ended and may leave the key absent, at once or by expiry, has a later version.
    private var newestRemoval: Version?
    private var pendingRemovalCount = 0

    mutating func begin(_ call: ClientCall) {
        if call.mayRemove { pendingRemovalCount += 1 }
    }

    /// A call has been given back without any effect.
    mutating func withdraw(_ call: ClientCall) {
        if call.mayRemove { pendingRemovalCount -= 1 }
    }

    /// A call has ended; `ceiling` is later than any stamp that it has got or may still get.
    mutating func end(
        _ call: ClientCall, with reply: ClientCall.Reply, at node: Int, during span: Range<KeyEvent.Point>,
        ceiling: WallTime
    ) {
        var result: UpdateResult?
        if case .answer(.updated(let given)) = reply { result = given }
        if call.mayRemove {
            pendingRemovalCount -= 1
            let version =
                result?.version
                ?? Version(
                    timestamp: HybridTimestamp(wall: ceiling, counter: 0), origin: OriginTag(rawValue: 0))
            newestRemoval = max(newestRemoval ?? version, version)
        }
        guard case .request(.update(let update, let concern), _) = call, let result else { return }
        let index = writes.firstIndex { $0.node == node }
        guard let version = result.version else {
            guard concern == .local, update.value == .delete, update.condition == .ifPresent, let index,
                writes[index].end < span.lowerBound, !writes[index].isDeleted
            else { return }
            (writes[index].isLocal, writes[index].isDeleted, writes[index].end) = (
                true, true, span.upperBound
            )
            return
        }
        if let index, writes[index].version > version { return }
        let former = index.map { writes.remove(at: $0) }
        writes.append(
            Write(
                node: node, version: version, begunAt: span.lowerBound.time, end: span.upperBound,
                expiry: update.earliestEnd, isLocal: concern == .local || former?.isLocal == true))
    }

    /// Whether a read that `node` began at `begin` must see a write, on a cluster that has been healthy since that began.
    func binds(_ node: Int, at begin: KeyEvent.Point, _ windows: FaultWindows) -> Bool {
        writes.contains {
            $0.node == node && $0.isLocal && $0.end < begin && windows.isHealthy(since: $0.begunAt)
        }
    }

    /// Judges such a read.
    func judge(_ read: KeyEvent) -> Verdict? {
        guard case .read(let entry, _) = read.action,
            let write = writes.first(where: { $0.node == read.node })
        else { return nil }
        let isRight =
            entry.map { write.isDeleted ? $0.version > write.version : $0.version >= write.version }
            ?? (write.expiry <= read.latestWall || pendingRemovalCount > 0
                || newestRemoval.map { $0 > write.version } ?? false)
        guard !isRight else { return Verdict(.ownWrites) }
        if let evicted = read.evictedThrough, write.version.timestamp <= evicted {
            return Verdict(.ownWrites, .excused)
        }
        let change = write.isDeleted ? "delete of" : "write as"
        let time = write.end.time.inSeconds.trimmingSpaces
        return Verdict(
            .ownWrites,
            .violated("\(read) misses its node's \(change) \(write.version), acknowledged at \(time) s"))
    }
}

extension ClientCall {
    /// Whether the call may leave a key without a live entry, at once or by expiry.
    fileprivate var mayRemove: Bool {
        guard case .request(.update(let update, _), _) = self else { return isChange }
        return update.earliestEnd < .maximum
    }
}

extension EntryUpdate {
    /// From when on the key may be without a live entry once this is applied.
    fileprivate var earliestEnd: WallTime {
        switch (value, expiry) {
        case (.delete, _), (_, .keep), (_, .keepOrBegin): WallTime(milliseconds: 0)
        case (_, .at(let time)): time
        case (_, .never): .maximum
        }
    }
}
