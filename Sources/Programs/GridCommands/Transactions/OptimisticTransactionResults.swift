import GridNode
import GridReplication
import GridStore

/// The answers that an ``OptimisticTransaction`` has fetched besides its entries, and the question that interrupted its latest run.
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
        // `@unchecked Sendable`: only the thread that calls `lend` uses the reader, and `withoutActuallyEscaping` traps if it escapes.
        let read: ScriptRunner.CollectionReader
    }

    private var loan: Loan?
    private(set) var question: Question?
    private var results: [EntryUpdate: CollectionResult] = [:]
    private var clusterQueries: [ClusterQuery: ClusterQueryResults] = [:]
    /// How many keys the cluster queries have listed.
    private(set) var listedKeyCount = 0

    /// Calls `body` with results for a run at the primary, where `reader` answers collection reads immediately.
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

    /// Returns the result of a collection read; if it is unknown, records the read as the ``question`` and returns `nil`.
    mutating func result(of operation: EntryUpdate) -> CollectionResult? {
        if let result = loan?.read(operation) ?? results[operation] { return result }
        question = question ?? .operation(operation)
        return nil
    }

    /// Returns the results of a cluster query; if they are unknown, records the query as the ``question`` and returns `nil`.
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
