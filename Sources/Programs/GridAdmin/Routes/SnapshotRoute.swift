import GridCache
import GridDeterminism
import GridDocument
import GridSnapshot
import GridSnapshotFormat

/// Reports the state of a node's snapshots, and saves a snapshot on request.
struct SnapshotRoute {
    static let path: Substring = "/v1/snapshot"

    let cache: GridCache

    /// `null` for a node without snapshots.
    var document: DocumentValue {
        guard let statistics = cache.snapshots.service?.statistics else { return .literal("null") }
        func text(_ value: String?) -> DocumentValue { value.map(DocumentValue.text) ?? .literal("null") }
        return .map([
            .init("is_restoring", .boolean(statistics.isRestoring)),
            .init("restore_percent", .number(statistics.restorePercentage)),
            .init("restored_id", text(statistics.restoredID?.description)),
            .init("restored_entries", .number(statistics.restoredEntryCount)),
            .init("damaged_objects", .number(statistics.damagedCount)),
            .init("held", .number(statistics.heldCount)),
            .init("is_saving", .boolean(statistics.isSaving)),
            .init("saves", .number(statistics.savedCount)),
            .init("failures", .number(statistics.failureCount)),
            .init("latest_id", text(statistics.latestID?.description)),
            .init(
                "latest_at_ms", statistics.latestID.map { .number($0.time.milliseconds) } ?? .literal("null")),
            .init("problem", text(statistics.problem)),
        ])
    }

    func response(to request: HTTPRequest) async -> HTTPResponse {
        guard cache.snapshots.service != nil else {
            return .text(.notFound, "this node keeps no snapshots; set snapshot.url")
        }
        switch request.method {
        case "GET", "HEAD": return .json(document)
        case "PUT":
            do {
                let saved = try await cache.snapshots.save()
                return .json(
                    .map([
                        .init("id", .text(saved.id)), .init("entries", .number(saved.entryCount)),
                        .init("bytes", .number(saved.byteCount)),
                    ]))
            } catch {
                return .text(.serviceUnavailable, error.description)
            }
        default:
            return .notAllowed("use GET for the state of snapshots and PUT to save one", "GET, HEAD, PUT")
        }
    }
}
