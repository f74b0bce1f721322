import GridNode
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

    /// A reader that is lent for one run.
    private struct Loan: @unchecked Sendable {
        // `@unchecked Sendable`: it is used by the thread that lends it, and the loan traps if it is kept beyond that call.
        let read: ScriptRunner.CollectionReader
    }

    private var loan: Loan?
    private(set) var question: Question?
    private var results: [EntryUpdate: CollectionResult] = [:]
    private var surveys: [ClusterSurvey: SurveyFindings] = [:]
    /// How many keys the surveys have listed.
    private(set) var listedKeyCount = 0

    /// Lends `body` the findings of a run at the primary, which gets its answers about collections at once.
    static func lend<Result>(_ reader: ScriptRunner.CollectionReader, to body: (RehearsalFindings) -> Result)
        -> Result
    {
        withoutActuallyEscaping(reader) { reader in
            var findings = RehearsalFindings()
            findings.loan = Loan(read: reader)
            return body(findings)
        }
    }

    var answersAtOnce: Bool { loan != nil }

    var surveyCount: Int { surveys.count }

    func knows(_ operation: EntryUpdate) -> Bool { results[operation] != nil }

    /// Notes the question if its answer is not known.
    mutating func result(of operation: EntryUpdate) -> CollectionResult? {
        if let result = loan?.read(operation) ?? results[operation] { return result }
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
