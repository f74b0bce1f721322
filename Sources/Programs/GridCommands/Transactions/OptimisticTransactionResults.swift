import GridNode
import GridReplication
import GridStore

/// What a ``OptimisticTransaction`` has asked the cluster beside its entries, and the question at which its latest run has stopped.
///
/// A run cannot wait for an answer. It stops, and the next run, which takes the same course, finds the answer here.
struct OptimisticTransactionResults: Sendable {
    enum Question: Sendable {
        /// A read of a large collection, on the condition that it has not changed.
        case operation(EntryUpdate)
        case clusterQuery(ClusterQuery)
    }

    /// A reader that is lent for one run.
    private struct Loan: @unchecked Sendable {
        // `@unchecked Sendable`: it is used by the thread that lends it, and the loan traps if it is kept beyond that call.
        let read: ScriptRunner.CollectionReader
    }

    private var loan: Loan?
    private(set) var question: Question?
    private var results: [EntryUpdate: CollectionResult] = [:]
    private var clusterQueries: [ClusterQuery: ClusterQueryResults] = [:]
    /// How many keys the surveys have listed.
    private(set) var listedKeyCount = 0

    /// Lends `body` the findings of a run at the primary, which gets its answers about collections at once.
    static func lend<Result>(
        _ reader: ScriptRunner.CollectionReader, to body: (OptimisticTransactionResults) -> Result
    )
        -> Result
    {
        withoutActuallyEscaping(reader) { reader in
            var findings = OptimisticTransactionResults()
            findings.loan = Loan(read: reader)
            return body(findings)
        }
    }

    var answersAtOnce: Bool { loan != nil }

    var clusterQueryCount: Int { clusterQueries.count }

    func knows(_ operation: EntryUpdate) -> Bool { results[operation] != nil }

    /// Notes the question if its answer is not known.
    mutating func result(of operation: EntryUpdate) -> CollectionResult? {
        if let result = loan?.read(operation) ?? results[operation] { return result }
        question = question ?? .operation(operation)
        return nil
    }

    /// The same for a survey.
    mutating func findings(of clusterQuery: ClusterQuery) -> ClusterQueryResults? {
        if let findings = clusterQueries[clusterQuery] { return findings }
        question = question ?? .clusterQuery(clusterQuery)
        return nil
    }

    mutating func learn(_ result: CollectionResult, of operation: EntryUpdate) { results[operation] = result }

    mutating func learn(_ findings: ClusterQueryResults, of clusterQuery: ClusterQuery) {
        clusterQueries[clusterQuery] = findings
        listedKeyCount += findings.keys.count
    }
}
