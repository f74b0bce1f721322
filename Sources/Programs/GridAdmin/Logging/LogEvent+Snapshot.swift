import GridConfiguration
import GridDeterminism
import GridSnapshot

extension LogEvent {
    /// The line for what the snapshots of a node report, or `nil` when it is told elsewhere.
    init?(_ event: SnapshotEvent) {
        switch event {
        case .opened: return nil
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
        case .failed(let error):
            self = LogEvent(.error, "snapshot.failed").with("reason", error)
        }
    }

    private func with(_ summary: SnapshotEvent.Summary) -> LogEvent {
        with("id", summary.id).with("entries", summary.entryCount).with("bytes", summary.byteCount)
            .with("duration_ms", summary.duration.wholeMilliseconds)
    }
}
