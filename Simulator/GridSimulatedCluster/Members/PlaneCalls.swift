package import GridNode
package import GridReplication

/// The calls to one data plane whose answers go to closures; each is called once, with `nil` if the process ends first.
package final class PlaneCalls {
    private var requests: [(id: UInt64, completion: (CacheAnswer?) -> Void)] = []
    private var clusterQueries: [(id: ClusterQueryID, completion: (ClusterQueryResults?) -> Void)] = []

    package func add(_ id: OperationID, _ completion: @escaping (CacheAnswer?) -> Void) {
        requests.append((id.rawValue, completion))
    }

    package func add(_ id: ClusterQueryID, _ completion: @escaping (ClusterQueryResults?) -> Void) {
        clusterQueries.append((id, completion))
    }

    /// Returns whether the answer was to one of these calls.
    package func take(_ completed: CompletedOperation) -> Bool {
        guard let index = requests.firstIndex(where: { $0.id == completed.operation.rawValue }) else {
            return false
        }
        requests.remove(at: index).completion(completed.answer)
        return true
    }

    package func take(_ completed: CompletedQuery) -> Bool {
        guard let index = clusterQueries.firstIndex(where: { $0.id == completed.clusterQuery }) else {
            return false
        }
        clusterQueries.remove(at: index).completion(try? completed.result.get())
        return true
    }

    /// The process has ended.
    package func abandon() {
        for request in exchange(&requests, with: []) { request.completion(nil) }
        for clusterQuery in exchange(&clusterQueries, with: []) { clusterQuery.completion(nil) }
    }

}
