import GridDeterminism
import GridIdentity
import GridSnapshot
import GridSnapshotFormat

extension LogEvent {
    /// The log line for a snapshot event, or `nil` if the event is logged elsewhere.
    init?(_ event: SnapshotEvent) {
        switch event {
        case .opened: return nil
        case .waiting(let memberCount):
            self = LogEvent(.info, "snapshot.waiting").with("members", memberCount)
                .with("reason", "all members are stopping, and will save a snapshot for this node to restore")
        case .restoring(let id, let percentage):
            self = LogEvent(.info, "snapshot.restoring").with("id", id).with("percent", percentage)
        case .restored(let summary):
            self = LogEvent(.info, "snapshot.restored").with(summary)
        case .notRestored(let reason):
            self = LogEvent(.info, "snapshot.not_restored").with("reason", reason)
        case .damaged(let error):
            self = LogEvent(.error, "snapshot.damaged").with("reason", error)
        case .discarded(let survivor):
            self = LogEvent(.warn, "snapshot.discarded").with("member", survivor)
                .with(
                    "reason",
                    "this member was running before the restore, and may have deleted what was restored")
        case .saved(let summary, let writtenByteCount, let isFinal):
            self = LogEvent(.info, "snapshot.saved").with(summary).with("written_bytes", writtenByteCount)
                .with("clean", isFinal)
        case .held(let ids):
            self = LogEvent(.warn, "snapshot.held").with("ids", ids.map(\.description).joined(separator: ","))
                .with(
                    "reason",
                    "no later snapshot has their entries; use 'gridctl snapshot restore' or 'gridctl snapshot remove'"
                )
        case .notRemoved(let error):
            self = LogEvent(.warn, "snapshot.not_removed").with("reason", error)
        case .failed(let error):
            self = LogEvent(.error, "snapshot.failed").with("reason", error)
        }
    }

    private func with(_ summary: SnapshotEvent.Summary) -> LogEvent {
        with("id", summary.id).with("entries", summary.entryCount).with("bytes", summary.byteCount)
            .with("duration_ms", summary.duration.wholeMilliseconds)
    }
}
