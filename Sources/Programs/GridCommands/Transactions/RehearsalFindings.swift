import GridReplication
import GridStore

/// What a ``Rehearsal`` has asked the cluster beside its entries, and the question at which its latest run has stopped.
///
/// A run cannot wait for an answer. It stops, and the next run, which takes the same course, finds the answer here.
struct RehearsalFindings: Sendable {
    enum Question: Sendable {
        /// A read of a large collection, on the condition that it has not changed.
        case operation(EntryUpdate)
        case survey(ClusterSurvey)
    }

    private(set) var question: Question?
    private var results: [EntryUpdate: CollectionResult] = [:]
    private var surveys: [ClusterSurvey: SurveyFindings] = [:]
    /// How many keys the surveys have listed.
    private(set) var listedKeyCount = 0

    var surveyCount: Int { surveys.count }

    func knows(_ operation: EntryUpdate) -> Bool { results[operation] != nil }

    /// Notes the question if its answer is not known.
    mutating func result(of operation: EntryUpdate) -> CollectionResult? {
        if let result = results[operation] { return result }
        question = question ?? .operation(operation)
        return nil
    }

    /// The same for a survey.
    mutating func findings(of survey: ClusterSurvey) -> SurveyFindings? {
        if let findings = surveys[survey] { return findings }
        question = question ?? .survey(survey)
        return nil
    }

    mutating func learn(_ result: CollectionResult, of operation: EntryUpdate) { results[operation] = result }

    mutating func learn(_ findings: SurveyFindings, of survey: ClusterSurvey) {
        surveys[survey] = findings
        listedKeyCount += findings.keys.count
    }
}
