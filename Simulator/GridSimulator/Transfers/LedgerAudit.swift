import GridCollections
import GridDeterminism
import GridNode
import GridSimulatedCluster
import GridStore
import GridVersioning

/// Judges the balances in a ``Ledger``.
///
/// The sum is kept if each write builds on the one before it in its account, and a transfer writes both accounts or neither.
///
/// An account is excused if a store has evicted in its slot. A write need not build on the one before it if two primaries made
/// them under faults, or if a call with an unknown outcome may lie between them. The owners may lack the last write if a crash
/// can have lost it.
struct LedgerAudit {
    private struct Write {
        let entry: Ledger.Entry
        let version: Version
        let balance: Balance
        /// What a transfer has read of the account.
        let base: Ledger.Sighting?
    }

    private(set) var verdicts: [(key: Int, verdict: Verdict)] = []
    private let ledger: Ledger
    /// For each account, the acknowledged writes in the order of their versions.
    private let chains: [[Write]]
    /// For each account, the calls that may have written it unseen.
    private let doubts: [[Ledger.Entry]]

    init(_ ledger: Ledger, in world: World) {
        self.ledger = ledger
        chains = ledger.accounts.map { account in
            ledger.entries.compactMap { entry -> Write? in
                guard let index = entry.accounts.firstIndex(of: account), index < entry.written.count,
                    let version = entry.written[index].version
                else { return nil }
                let base = index < entry.read.count ? entry.read[index] : nil
                return Write(
                    entry: entry, version: version, balance: entry.written[index].balance, base: base)
            }.sorted { $0.version < $1.version }
        }
        doubts = ledger.accounts.map { account in
            ledger.entries.filter { $0.isInDoubt && $0.accounts.contains(account) }
        }
        judgeRefusals()
        let kept = ledger.accounts.indices.filter {
            ledger.watch.evictedStamp(of: ledger.accounts[$0], in: world) == nil
        }
        for index in ledger.accounts.indices {
            guard kept.contains(index) else {
                excuse(index)
                continue
            }
            for position in chains[index].indices { judgeLink(position, of: index) }
            judgeEnd(of: index, in: world)
        }
        guard kept.count == chains.count else { return }
        let horizon = doubts.joined().map(\.span.beganAt).min() ?? .distantFuture
        for entry in ledger.entries where entry.kind == .audit && entry.outcome == .done {
            if entry.span.isBeforeFaults, entry.span.endedAt < horizon { judgeSum(of: entry) }
        }
    }

    /// Nobody ever sees a balance of a transfer that was told that nothing was done.
    private mutating func judgeRefusals() {
        var refused: [Int: Ledger.Entry] = [:]
        for entry in ledger.entries where entry.outcome == .declined || entry.outcome == .refused {
            if case .transfer(let writer) = entry.kind { refused[writer] = entry }
        }
        for entry in ledger.entries {
            for (account, seen) in Array(zip(entry.accounts, entry.read)) + zip(entry.accounts, entry.written)
            {
                guard let source = refused[seen.balance.writer] else { continue }
                let finding = "\(entry.account) saw \(seen) of \(source.account), which was \(source.outcome)"
                verdicts.append((account, Verdict(.transfers, finding: finding)))
            }
        }
    }

    private mutating func judgeLink(_ position: Int, of index: Int) {
        let (write, previous) = (chains[index][position], position > 0 ? chains[index][position - 1] : nil)
        let before = Ledger.Sighting(version: previous?.version, balance: previous?.balance ?? Balance())
        let isLinked =
            switch write.entry.kind {
            case .transfer:
                write.base == before
                    || firstAttempts(seenAs: write.base?.version, after: before, of: index).contains {
                        $0 == write.base?.balance
                    }
            case .increment(let amount):
                // An increment tells no version of what it has read.
                ([before.balance] + firstAttempts(seenAs: write.version, after: before, of: index)).contains {
                    write.balance == Balance(amount: $0.amount + amount, writer: $0.writer)
                }
            case .store, .audit: true
            }
        guard !isLinked else { return report(nil, index) }
        // Two primaries: on different sides of a partition, or one after the other was lost.
        let isApart = previous?.version.origin != write.version.origin && !write.entry.span.isBeforeFaults
        let mayFollowUnseen =
            write.base.map { base in before.version.map { $0 < base.version ?? $0 } ?? true } ?? true
            && doubts[index].contains {
                $0.span.beganAt <= write.entry.span.endedAt
                    && $0.span.stampCeiling >= (previous?.version.timestamp ?? .zero).wall
            }
        guard !isApart, !mayFollowUnseen else { return excuse(index) }
        report(
            "\(write.entry.account) wrote \(write.balance.amount) as \(write.version)"
                + "\(write.base.map { " after reading \($0)" } ?? ""), but the account held \(before)", index)
    }

    /// What the transfers that follow `before` left at a silent primary, where another write saw it as `version`.
    ///
    /// The ledger has such a transfer only under the version of the stand-in that applied it again and answered.
    private func firstAttempts(seenAs version: Version?, after before: Ledger.Sighting, of index: Int)
        -> [Balance]
    {
        guard let version else { return [] }
        return chains[index].filter {
            $0.base == before && $0.version > version && $0.version.origin != version.origin
                && !$0.entry.span.isBeforeFaults
        }.map(\.balance)
    }

    /// All owners hold the last write.
    private mutating func judgeEnd(of index: Int, in world: World) {
        let (account, watch) = (ledger.accounts[index], ledger.watch)
        let (bytes, slot) = watch.keys[account]
        let copies = watch.owners(of: account, in: world).map { life in
            life.replica.store.withStoredEntry(forKey: bytes.span, in: slot) {
                Ledger.Sighting(version: $0.version, balance: Balance(bytes: [UInt8](copying: $1)))
            } ?? Ledger.Sighting(version: nil)
        }
        guard let held = copies.first, let last = chains[index].last else { return }
        guard copies.allSatisfy({ $0 == held }) else { return report("the owners hold \(copies)", index) }
        guard held != Ledger.Sighting(version: last.version, balance: last.balance) else {
            return report(nil, index)
        }
        let isExcused =
            held.version.map { $0 > last.version } ?? false
            ? doubts[index].contains { $0.span.stampCeiling >= last.version.timestamp.wall }
            : !watch.isDurable(last.version, of: account, madeIn: last.entry.span, in: world)
        guard !isExcused else { return excuse(index) }
        report("the owners hold \(held) after \(last.entry.account) as \(last.version)", index)
    }

    /// The sum that an audit sees is what increments and blind writes have made of it.
    private mutating func judgeSum(of audit: Ledger.Entry) {
        var expected = 0
        for (chain, seen) in zip(chains, audit.read) {
            var amount = 0
            for write in chain.prefix(while: { write in seen.version.map { write.version <= $0 } ?? false }) {
                if write.base == nil { expected += write.balance.amount - amount }
                amount = write.balance.amount
            }
        }
        let sum = audit.read.reduce(0) { $0 + $1.balance.amount }
        report(sum == expected ? nil : "\(audit.account) saw \(audit.read): \(sum) instead of \(expected)", 0)
    }

    private mutating func report(_ finding: String?, _ index: Int) {
        verdicts.append((ledger.accounts[index], Verdict(.transfers, finding: finding)))
    }

    private mutating func excuse(_ index: Int) {
        verdicts.append((ledger.accounts[index], Verdict(.transfers, .excused)))
    }
}
