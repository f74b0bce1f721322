package import GridDeterminism
import GridNode
package import GridReplication

/// A question about all keys of code outside of the simulation, which waits for its answer.
struct OutsideQuery {
    let id: ClusterQueryID
    let life: MemberLife
    let completion: (Result<ClusterQueryResults, OperationFailure>) -> Void
}

extension SimulatedCluster {
    /// How long every survey ends within: each member answers one question after the other, or times out.
    private static let clusterQueryTimeout: Duration = .seconds(60)

    /// Begins to ask the cluster about all keys; the answer goes to `completion` within an event, unless the process ends first.
    ///
    /// - Returns: how long to wait for the answer at most.
    package func begin(
        _ clusterQuery: ClusterQuery, life number: Int, of member: Int,
        _ completion: @escaping (Result<ClusterQueryResults, OperationFailure>) -> Void
    ) -> Instant {
        waitOutPause(of: member)
        guard let life = askedLife(number, of: member) else {
            completion(.failure(.shuttingDown))
            return now
        }
        record(.request, life, machine: .plane(0), text: "survey")
        outsideQueries.removeAll { $0.life.isOver }
        drivePlane(0, of: life) { plane, moment, effects in
            let id = plane.begin(clusterQuery, at: moment, into: &effects)
            outsideQueries.append(OutsideQuery(id: id, life: life, completion: completion))
        }
        return now + Self.clusterQueryTimeout
    }

    /// Takes the end of a survey.
    func finish(_ completed: CompletedQuery, of life: MemberLife) {
        guard
            let index = outsideQueries.firstIndex(where: {
                $0.id == completed.clusterQuery && $0.life === life
            })
        else { return }
        outsideQueries.remove(at: index).completion(completed.result)
    }
}
