import GridDeterminism
package import GridNode
package import GridReplication

/// A question about all keys of code outside of the simulation, which waits for its answer.
struct OutsideQuery {
    let id: ClusterQueryID
    var result: Result<ClusterQueryResults, OperationFailure>?
}

extension SimulatedCluster {
    /// How long every survey ends within: each member answers one question after the other, or times out.
    private static let clusterQueryTimeout: Duration = .seconds(60)

    /// Asks the cluster about all keys through a data plane, and lives on until that is answered.
    package func clusterQuery(
        _ clusterQuery: ClusterQuery, life number: Int, of member: Int
    ) -> Result<ClusterQueryResults, OperationFailure> {
        waitOutPause(of: member)
        guard let life = askedLife(number, of: member) else { return .failure(.shuttingDown) }
        record(.request, life, machine: .plane(0), text: "survey")
        drivePlane(0, of: life) { plane, moment, effects in
            outsideQuery = OutsideQuery(id: plane.begin(clusterQuery, at: moment, into: &effects))
        }
        live(until: now + Self.clusterQueryTimeout) { outsideQuery?.result != nil || life.isOver }
        waitOutPause(of: member)
        return outsideQuery?.result ?? .failure(.interrupted(writes: clusterQuery.isUpdate))
    }

    /// Takes the end of a survey; whoever asked for another one has given up on it.
    package func finish(_ completed: CompletedQuery) {
        if completed.clusterQuery == outsideQuery?.id { outsideQuery?.result = completed.result }
    }
}
