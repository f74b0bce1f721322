import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridSimulatedCluster
import GridVersioning

/// A client that transfers amounts between accounts, changes single accounts, and audits all of them.
final class TransferClient {
    private static let maximumAttemptCount = 8

    private let number: Int
    private let ledger: Ledger
    private var chance: RandomStream

    init(_ number: Int, _ ledger: Ledger, in world: World) {
        self.number = number
        self.ledger = ledger
        chance = world.random.stream(.collections, 2, UInt64(number))
    }

    /// Ends a call, and plans the next one.
    func rest(for least: Duration = .zero, in world: World) {
        ledger.watch.workload.schedule(after: least, &chance, in: world) { [self] world in
            guard let life = chance.servingLife(in: world) else { return rest(in: world) }
            let accounts = ledger.accounts
            let first = chance.next(below: accounts.count)
            let second = (first + 1 + chance.next(below: accounts.count - 1)) % accounts.count
            switch chance.next(below: 10) {
            case 0: audit(at: life, in: world)
            case 1...4: change(accounts[first], at: life, in: world)
            case 5, 6: transferUnderLocks(between: [accounts[first], accounts[second]], at: life, in: world)
            default: transfer(between: [accounts[first], accounts[second]], attempt: 1, at: life, in: world)
            }
        }
    }

    private var concern: WriteConcern { [.one, .one, .one, .quorum, .all][chance.next(below: 5)] }

    private func bytes(of account: Int) -> [UInt8] { ledger.watch.keys[account].bytes }

    /// An increment, or a blind write.
    private func change(_ account: Int, at life: MemberLife, in world: World) {
        let (amount, isBlind) = (1 + chance.next(below: 99), chance.next(below: 3) == 0)
        var entry = Ledger.Entry(isBlind ? .store : .increment(amount), [account], at: life, in: world)
        let stored = Balance(amount: amount, writer: ledger.makeWriter())
        let update = EntryUpdate(
            key: bytes(of: account),
            value: isBlind ? .store(stored.bytes) : .edit(.add(Int64(amount * Balance.unit))))
        ledger.watch.perform(
            .update(update, concern: concern), at: life, plane: number,
            isEmbedded: chance.next(below: 3) == 0,
            in: world
        ) { [self] answer, world in
            if case .updated(let result) = answer, let version = result.version {
                let sum = if case .number(let sum) = result.edit { Balance(number: Int(sum)) } else { stored }
                entry.written = [Ledger.Sighting(version: version, balance: sum)]
                entry.outcome = .done
            }
            ledger.add(entry, answered: answer?.account, in: world)
            rest(in: world)
        }
    }

    private func transfer(between accounts: [Int], attempt: Int, at life: MemberLife, in world: World) {
        let entry = Ledger.Entry(.transfer(writer: ledger.makeWriter()), accounts, at: life, in: world)
        perform(accounts.map { .orderedRead(key: bytes(of: $0)) }, at: life, in: world) {
            [self] answers, world in
            let holder = life.replica.locks.makeHolder()
            commit(entry, after: answers, as: holder, aim: .commit, at: life, in: world) {
                [self] outcome, world in
                guard outcome == .decided(nil), attempt < Self.maximumAttemptCount, !life.isLeaving else {
                    return rest(in: world)
                }
                transfer(between: accounts, attempt: attempt + 1, at: life, in: world)
            }
        }
    }

    /// Locks the accounts as it reads them, like a script that has had a conflict.
    private func transferUnderLocks(between accounts: [Int], at life: MemberLife, in world: World) {
        let entry = Ledger.Entry(.transfer(writer: ledger.makeWriter()), accounts, at: life, in: world)
        let holder = life.replica.locks.makeHolder()
        carryOut(reading(accounts, as: holder, aim: .readOnLocking, at: life), at: life, in: world) {
            [self] outcome, isHeld, world in
            guard case .decided(let answers?) = outcome else { return rest(in: world) }
            commit(
                entry, after: answers, as: holder, aim: isHeld ? .commitHeld : .commit, at: life, in: world
            ) {
                self.rest(in: $1)
            }
        }
    }

    /// Moves an amount between the accounts of `entry`, unless they have changed since `answers` were read.
    private func commit(
        _ entry: Ledger.Entry, after answers: [CacheAnswer]?, as holder: UInt64,
        aim: CrossSlotTransaction.Aim,
        at life: MemberLife, in world: World,
        _ completion: @escaping (CrossSlotTransaction.Outcome?, World) -> Void
    ) {
        var entry = entry
        entry.read = answers?.compactMap(Ledger.Sighting.init) ?? []
        guard entry.read.count == 2, case .transfer(let writer) = entry.kind else {
            return release(reading(entry.accounts, as: holder, aim: .read, at: life), at: life, in: world)
        }
        let amount = 1 + chance.next(below: 99)
        let balances = zip(entry.read, [-amount, amount]).map {
            Balance(amount: $0.balance.amount + $1, writer: writer)
        }
        let transaction = CrossSlotTransaction(
            requiring: zip(entry.accounts, entry.read).map { .init(key: bytes(of: $0), version: $1.version) },
            steps: zip(entry.accounts, balances).map {
                .update(EntryUpdate(key: bytes(of: $0), value: .store($1.bytes)))
            },
            holder: holder, concern: concern, aim: aim, joining: SlotJoining(at: life.replica))
        if aim == .commit, chance.next(below: 40) == 0, ledger.permitsDesertion(in: world) {
            return desert(transaction, at: life, in: world)
        }
        carryOut(transaction, at: life, in: world) { [self] outcome, _, world in
            entry.conclude(outcome, storing: balances)
            ledger.add(entry, answered: outcome.map { "\($0)" }, in: world)
            completion(outcome, world)
        }
    }

    private func reading(
        _ accounts: [Int], as holder: UInt64, aim: CrossSlotTransaction.Aim, at life: MemberLife
    )
        -> CrossSlotTransaction
    {
        CrossSlotTransaction(
            requiring: [], steps: accounts.map { .read(key: bytes(of: $0)) }, holder: holder, concern: .one,
            aim: aim,
            joining: SlotJoining(at: life.replica))
    }

    private func release(_ transaction: CrossSlotTransaction, at life: MemberLife, in world: World) {
        var transaction = transaction
        guard case .ask(let requests) = transaction.abandon() else { return rest(in: world) }
        perform(requests, at: life, in: world) { self.rest(in: $1) }
    }

    /// Reads all accounts under locks, which either the reads or a further round release.
    private func audit(at life: MemberLife, in world: World) {
        var entry = Ledger.Entry(.audit, ledger.accounts, at: life, in: world)
        let aim: CrossSlotTransaction.Aim = [.read, .readOnLocking, .commit][chance.next(below: 3)]
        let transaction = reading(ledger.accounts, as: life.replica.locks.makeHolder(), aim: aim, at: life)
        carryOut(transaction, at: life, in: world) { [self] outcome, isHeld, world in
            entry.outcome = .refused
            // A script validates what it has read in a round that took too long.
            if case .decided(let answers?) = outcome, isHeld || aim != .readOnLocking {
                entry.read = answers.compactMap(Ledger.Sighting.init)
                if entry.read.count == answers.count { entry.outcome = .done }
            }
            ledger.add(entry, answered: outcome.map { "\($0)" }, in: world)
            if aim == .commit { rest(in: world) } else { release(transaction, at: life, in: world) }
        }
    }

    /// Takes the locks and never comes back, as a coordinator that is killed; the cluster stays healthy.
    private func desert(_ transaction: CrossSlotTransaction, at life: MemberLife, in world: World) {
        var transaction = transaction
        guard case .ask(let requests) = transaction.begin() else { return rest(in: world) }
        perform(requests, at: life, in: world) { self.rest(in: $1) }
    }

    /// Drives a transaction, which limits its own rounds; the outcome is `nil` when the process has ended.
    ///
    /// The keys are held if the last round has locked and read them, in a time that can be trusted.
    private func carryOut(
        _ transaction: CrossSlotTransaction, at life: MemberLife, in world: World,
        _ completion: @escaping (CrossSlotTransaction.Outcome?, _ isHeld: Bool, World) -> Void
    ) {
        var (transaction, end) = (transaction, world.now)
        func take(_ progress: CrossSlotTransaction.Progress, in world: World) {
            switch progress {
            case .ended(let outcome):
                completion(outcome, transaction.hasReadOnLocking && world.now < end, world)
            case .ask(let requests):
                end =
                    world.now
                    + LockSpan.usual.trustedTime(writeTimeout: world.scenario.dataPlane.writeTimeout)
                perform(requests, at: life, in: world) { answers, world in
                    guard let answers else { return completion(nil, false, world) }
                    take(transaction.receive(answers), in: world)
                }
            }
        }
        take(transaction.begin(), in: world)
    }

    /// Makes requests side by side; the answers are `nil` when the process has ended.
    private func perform(
        _ requests: [CacheRequest], at life: MemberLife, in world: World,
        _ completion: @escaping ([CacheAnswer]?, World) -> Void
    ) {
        var (answers, openCount) = ([CacheAnswer?](repeating: nil, count: requests.count), requests.count)
        for (index, request) in requests.enumerated() {
            PlaneCalls.perform(request, at: life, plane: number, in: world) { [self] answer, world in
                if case .transaction(let part, _) = request, let act = part.locking?.act {
                    for account in ledger.accounts where part.keys.contains(bytes(of: account)) {
                        let text = "client \(number) at \(life.id.name): \(act) \(answer?.account ?? "lost")"
                        ledger.watch.note(text, about: account, in: world)
                    }
                }
                answers[index] = answer
                openCount -= 1
                guard openCount == 0 else { return }
                completion(answers.contains(nil) ? nil : answers.compactMap { $0 }, world)
            }
        }
    }
}
