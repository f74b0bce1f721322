import GridDeterminism
import GridNode
import GridReplication
import GridSimulatedCluster
import GridVersioning

/// All calls about accounts; whether they may fail is judged at once, and their balances in the end.
final class Ledger {
    /// An account as a call has read or written it.
    struct Sighting: Hashable {
        /// `nil` when the account is absent.
        var version: Version?
        var balance = Balance()
    }

    struct Entry {
        enum Kind: Hashable {
            case transfer(writer: Int)
            case increment(Int)
            case store
            case audit
        }

        enum Outcome {
            case done
            /// A requirement did not hold, and nothing was done.
            case declined
            /// It has failed, and nothing was done.
            case refused
            /// It was torn, has timed out, or its process has ended.
            case unknown
        }

        let kind: Kind
        let accounts: [Int]
        var span: CallSpan
        var outcome = Outcome.unknown
        /// One for each account, or none.
        var read: [Sighting] = []
        var written: [Sighting] = []

        init(_ kind: Kind, _ accounts: [Int], at life: MemberLife, in world: World) {
            self.kind = kind
            self.accounts = accounts
            span = CallSpan(at: life, in: world)
        }

        /// Whether it may have written under a version that the client was not told; a blind write is repeated under faults.
        var isInDoubt: Bool { outcome == .unknown || kind == .store && !span.isBeforeFaults }

        var account: String { "\(kind) of \(accounts) \(span.account)" }

        mutating func conclude(_ ended: CrossSlotTransaction.Outcome?, storing balances: [Balance]) {
            switch ended {
            case .decided(nil): outcome = .declined
            case .refused: outcome = .refused
            case .torn, nil: outcome = .unknown
            case .decided(let answers?):
                let made = zip(answers, balances).compactMap { answer, balance -> Sighting? in
                    guard case .updated(let result) = answer, result.isApplied else { return nil }
                    return Sighting(version: result.version, balance: balance)
                }
                if made.count == balances.count { (outcome, written) = (.done, made) }
            }
        }
    }

    let watch: KeyWatch
    /// The numbers of the accounts among the keys.
    let accounts: [Int]
    private(set) var entries: [Entry] = []
    private var writerCount = 0
    /// Until when the locks of the latest deserter may be felt.
    private var desertedUntil = Instant.zero

    init(_ watch: KeyWatch) {
        self.watch = watch
        accounts = Array(watch.workload.accountKeys)
    }

    func makeWriter() -> Int {
        writerCount += 1
        return writerCount
    }

    /// Whether a coordinator may leave its locks behind now; one does at a time.
    func permitsDesertion(in world: World) -> Bool {
        let timeout = world.scenario.dataPlane.writeTimeout
        guard desertedUntil + timeout * 2 <= world.now else { return false }
        desertedUntil = world.now + timeout
        return true
    }

    /// A call has ended; `answer` is `nil` when its process has.
    func add(_ entry: Entry, answered answer: @autoclosure () -> String?, in world: World) {
        var entry = entry
        entry.span.end(in: world)
        entries.append(entry)
        var account: String { "\(entry.account): \(entry.outcome == .done ? "done" : answer() ?? "lost")" }
        for key in entry.accounts {
            watch.note("\(account), read \(entry.read), wrote \(entry.written)", about: key, in: world)
        }
        if entry.span.isCalm {
            let hasFailed = entry.outcome == .refused || entry.outcome == .unknown
            let rule: Violation.Rule = entry.span.beganAt < desertedUntil ? .locks : .service
            world.inspector.report(rule, hasFailed ? account : nil, in: world)
        } else if entry.span.isBeforeFaults, case .transfer = entry.kind, !entry.span.life.isLeaving {
            world.inspector.report(.transfers, entry.outcome == .unknown ? account : nil, in: world)
        }
    }

    func judge(in world: World) {
        for (key, verdict) in LedgerAudit(self, in: world).verdicts {
            world.inspector.report(verdict, about: watch.title(of: key, in: world), in: world)
        }
    }
}

extension Ledger.Sighting {
    /// `nil` when a read has failed.
    init?(_ answer: CacheAnswer) {
        switch answer {
        case .found(let entry): self.init(version: entry.version, balance: Balance(bytes: entry.value))
        case .missing: self.init(version: nil)
        case .updated, .decided, .failed: return nil
        }
    }
}

extension Ledger.Sighting: CustomStringConvertible {
    var description: String { version.map { "\(balance.amount) as \($0)" } ?? "nothing" }
}
