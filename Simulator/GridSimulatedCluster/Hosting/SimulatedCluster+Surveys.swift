import GridDeterminism
package import GridNode
package import GridReplication

/// A question about all keys of code outside of the simulation, which waits for its answer.
struct OutsideSurvey {
    let id: SurveyID
    var result: Result<SurveyFindings, OperationFailure>?
}

extension SimulatedCluster {
    /// How long every survey ends within: each member answers one question after the other, or times out.
    private static let surveyPatience: Duration = .seconds(60)

    /// Asks the cluster about all keys through a data plane, and lives on until that is answered.
    package func survey(
        _ survey: ClusterSurvey, life number: Int, of member: Int
    ) -> Result<SurveyFindings, OperationFailure> {
        waitOutPause(of: member)
        guard let life = askedLife(number, of: member) else { return .failure(.shuttingDown) }
        record(.request, life, machine: .plane(0), text: "survey")
        drivePlane(0, of: life) { plane, moment, effects in
            outsideSurvey = OutsideSurvey(id: plane.begin(survey, at: moment, into: &effects))
        }
        live(until: now + Self.surveyPatience) { outsideSurvey?.result != nil || life.isOver }
        waitOutPause(of: member)
        return outsideSurvey?.result ?? .failure(.interrupted(writes: survey.isUpdate))
    }

    /// Takes the end of a survey; whoever asked for another one has given up on it.
    package func finish(_ completed: CompletedSurvey) {
        if completed.survey == outsideSurvey?.id { outsideSurvey?.result = completed.result }
    }
}
