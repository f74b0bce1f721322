import GridCache
import GridReplication

extension GridCache {
    /// What every member says of the slots that it owns; `nil` when one does not answer.
    var syncStatuses: [MemberSyncStatus]? {
        get async {
            await withCheckedContinuation { continuation in
                // Safe to use a continuation, because the host calls back exactly once, even when it is shut down.
                host.perform(.syncStatus) { result in
                    switch result {
                    case .success(let findings): continuation.resume(returning: findings.syncStatuses)
                    case .failure: continuation.resume(returning: nil)
                    }
                }
            }
        }
    }
}
