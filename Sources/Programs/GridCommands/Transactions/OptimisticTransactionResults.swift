import GridNode
import GridReplication
import GridStore

/// The answers that an ``OptimisticTransaction`` has fetched besides its entries, and the questions that its latest run has raised.
///
/// A run cannot wait for an answer. It goes on with a guess, so that one round answers many questions, or it stops. The next run takes
/// the same course as far as the guesses were right, and finds the answers here.
struct OptimisticTransactionResults: Sendable {
    /// A reader that is lent for one run.
    private struct Loan: @unchecked Sendable {
        // `@unchecked Sendable`: only the thread that calls `lend` uses the reader, and `withoutActuallyEscaping` traps if it escapes.
        let read: ScriptRunner.Reader
    }

    /// Whether a run goes on when it lacks an answer.
    var guesses = true
    private var loan: Loan?
    /// Whether the run has lacked an answer for which there is no guess.
    private(set) var isStuck = false
    /// The cluster query whose results the run has lacked.
    private(set) var wantedQuery: ClusterQuery?
    /// The keys about which the run has questions, in order.
    private var wantedKeys: [[UInt8]] = []
    private var collections: [[UInt8]: CollectionFindings] = [:]
    private var strings: [[UInt8]: StringFindings] = [:]
    private var clusterQueries: [ClusterQuery: ClusterQueryResults] = [:]
    /// How many keys the cluster queries have listed.
    private(set) var listedKeyCount = 0

    /// Calls `body` with results for a run at the primary, where `reader` answers all questions immediately.
    static func lend<Result>(
        _ reader: ScriptRunner.Reader, to body: (consuming OptimisticTransactionResults) -> Result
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

    /// Whether the run does not count.
    var lacksAnswers: Bool { isStuck || !wantedKeys.isEmpty }

    var clusterQueryCount: Int { clusterQueries.count }

    /// How many keys, outcomes and parts it has.
    var count: Int {
        guard !collections.isEmpty || !strings.isEmpty else { return listedKeyCount }
        return collections.values.reduce(listedKeyCount) { $0 + $1.outcomeCount }
            + strings.values.reduce(0) { $0 + $1.known.pieces.count }
    }

    // MARK: Collections

    /// The result of a read at the primary; `nil`, and the run is stuck, if the collection is gone.
    ///
    /// - Precondition: it ``answersAtOnce``.
    mutating func result(of read: EntryUpdate) -> CollectionResult? {
        if case .updated(let update) = loan?.read(.update(read)), let result = update.collection {
            return result
        }
        isStuck = true
        return nil
    }

    /// What is known of a collection in the version that the run has.
    func findings(of source: CollectionSource) -> CollectionFindings? {
        collections[source.key].flatMap { $0.source.version == source.version ? $0 : nil }
    }

    /// Notes an operation whose outcome the run lacks; see ``CollectionFindings``.
    mutating func want(
        _ operand: [UInt8], on source: CollectionSource, in state: Int, after effects: [UInt8],
        maximumByteCount: Int
    ) {
        ask(about: source) {
            $0.want(operand, in: state, after: effects, maximumByteCount: maximumByteCount)
        }
        if !guesses { isStuck = true }
    }

    /// The serialized collection; `nil`, and the run is stuck, if it has to be fetched first.
    mutating func flatForm(of source: CollectionSource) -> [UInt8]? {
        if answersAtOnce {
            var result = result(of: source.read(CollectionOperation(.export, of: source.kind)))
            return result?.takeFirstItem()
        }
        if let flat = findings(of: source)?.flatForm { return flat }
        ask(about: source) { $0.wantCopy() }
        isStuck = true
        return nil
    }

    private mutating func ask(about source: CollectionSource, _ want: (inout CollectionFindings) -> Void) {
        if findings(of: source) == nil { collections[source.key] = CollectionFindings(of: source) }
        if collections[source.key]?.hasQuestion == false { wantedKeys.append(source.key) }
        want(&collections[source.key, default: CollectionFindings(of: source)])
    }

    // MARK: Strings

    /// What is known of a string; those of `ranges` that are missing from it become a question.
    mutating func bytes(in ranges: [Range<Int>], of source: StringSource) -> ByteRuns {
        var findings = strings.removeValue(forKey: source.key) ?? StringFindings(of: source)
        if findings.source.version != source.version { findings = StringFindings(of: source) }
        defer { strings[source.key] = findings }
        let hadQuestion = findings.hasQuestion
        findings.want(ranges)
        guard findings.hasQuestion, !hadQuestion else { return findings.known }
        if let loan {
            if !findings.learn(loan.read(.read(key: source.key, extent: findings.extent))) { isStuck = true }
        } else {
            wantedKeys.append(source.key)
            if !guesses { isStuck = true }
        }
        return findings.known
    }

    /// The whole string; `nil`, and the run is stuck, if it has to be fetched first.
    mutating func value(of source: StringSource) -> [UInt8]? {
        _ = bytes(in: [0..<source.byteCount], of: source)
        guard let value = strings[source.key]?.value else {
            isStuck = true
            return nil
        }
        return value
    }

    /// Whether the run has a question about a string.
    func lacksBytes(of key: [UInt8]) -> Bool { strings[key]?.hasQuestion == true }

    /// Whether the run lacks a whole string although an earlier one has fetched another.
    var keepsWantingValues: Bool {
        isStuck && wantedKeys.contains(where: lacksBytes)
            && strings.values.contains { $0.value != nil }
    }

    // MARK: Rounds

    /// The requests that answer the questions about keys; `holder` has locked those, unless it is `nil`.
    func requests(for holder: UInt64?) -> [CacheRequest] {
        wantedKeys.map { key in
            if let read = collections[key]?.read { return .update(read, concern: .one) }
            guard let extent = strings[key]?.extent, extent != .whole else { return .orderedRead(key: key) }
            let locking = holder.map { SlotTransaction.Locking(.use, holder: $0) }
            return .transaction(
                SlotTransaction(steps: [.read(key: key, extent: extent)], locking: locking), concern: .one)
        }
    }

    /// Takes the answers to the ``requests(for:)``; returns `false` if a key has changed.
    mutating func learn(_ answers: [CacheAnswer]) -> Bool {
        isStuck = false
        return zip(exchange(&wantedKeys, with: []), answers).allSatisfy { key, answer in
            if collections[key]?.hasQuestion == true { return collections[key]?.learn(answer) ?? false }
            if case .decided(let steps) = answer { return strings[key]?.learn(steps?.first) ?? false }
            return strings[key]?.learn(answer) ?? false
        }
    }

    // MARK: Cluster queries

    /// Returns the results of a cluster query; if they are unknown, records it as the ``wantedQuery`` and returns `nil`.
    mutating func findings(of clusterQuery: ClusterQuery) -> ClusterQueryResults? {
        if let findings = clusterQueries[clusterQuery] { return findings }
        (wantedQuery, isStuck) = (wantedQuery ?? clusterQuery, true)
        return nil
    }

    mutating func learn(_ findings: ClusterQueryResults, of clusterQuery: ClusterQuery) {
        clusterQueries[clusterQuery] = findings
        listedKeyCount += findings.keys.count
    }

    /// Prepares for another attempt; the other answers belong to a version of their key, and serve as long as that does.
    mutating func forgetClusterQueries() { (clusterQueries, listedKeyCount) = ([:], 0) }
}
