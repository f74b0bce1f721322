import GridReplication
import GridVersioning
import Testing

@Suite("The course of a transaction over several primaries")
struct CrossSlotTransactionTests {
    private let granted = CacheAnswer.decided([.missing])
    private let declined = CacheAnswer.decided(nil)
    private let busy = SlotTransaction.busyAnswer
    private let failure = OperationFailure.shuttingDown

    /// It writes to these keys, and only requires something of the others; the slots of b, c and a rise in this order.
    private func transaction(writing written: String = "abc") -> CrossSlotTransaction {
        CrossSlotTransaction(
            requiring: "abc".map { .init(key: bytes("\($0)"), version: nil) },
            steps: written.map { .update(EntryUpdate(key: bytes("\($0)"), value: .store([1]))) }, holder: 7,
            concern: .all)
    }

    private func made(_ number: UInt64) -> CacheAnswer { .updated(UpdateResult(version: version(number))) }

    /// What is asked, each request as its act and its first key.
    private func acts(_ progress: CrossSlotTransaction.Progress) -> [String] {
        guard case .ask(let requests) = progress else { return [] }
        return requests.map { request in
            guard case .transaction(let part, let concern) = request, let locking = part.locking,
                locking.holder == 7, concern == (locking.act == .commit ? .all : .one)
            else { return "\(request)" }
            return "\(locking.act) \(String(decoding: request.key, as: UTF8.self))"
        }
    }

    @Test("All slots are locked in their order before any commits, and results are in the order of the steps")
    func order() {
        var transaction = transaction()

        #expect(acts(transaction.begin()) == ["attempt b", "attempt c", "attempt a"])
        #expect(
            acts(transaction.receive([granted, granted, granted])) == ["commit b", "commit c", "commit a"])
        let end = transaction.receive([2, 3, 1].map { .decided([made($0)]) })

        #expect(end == .ended(.decided([made(1), made(2), made(3)])))
    }

    @Test("A slot in which nothing changes is only released")
    func onlyRequired() {
        var transaction = transaction(writing: "c")
        _ = transaction.begin()

        #expect(
            acts(transaction.receive([granted, granted, granted])) == ["release b", "commit c", "release a"])
        #expect(
            transaction.receive([.failed(failure), .decided([made(1)]), granted])
                == .ended(.decided([made(1)])))
    }

    @Test("Nobody waits for a busy slot while it holds a higher one")
    func waiting() {
        var transaction = transaction()
        _ = transaction.begin()

        #expect(acts(transaction.receive([granted, busy, granted])) == ["wait c", "release a"])
        #expect(acts(transaction.receive([granted, granted])) == ["attempt b", "attempt c", "attempt a"])
    }

    @Test("A wait that times out in a long queue is followed by another attempt")
    func longQueue() {
        var transaction = transaction()
        _ = transaction.begin()
        _ = transaction.receive([granted, granted, busy])

        let next = transaction.receive([.failed(.timedOut(answered: 0, required: 1, silent: []))])

        #expect(acts(next) == ["attempt b", "attempt c", "attempt a"])
    }

    @Test("After an attempt has timed out, all is released and tried again, but only twice")
    func slowPrimary() {
        var transaction = transaction()
        let timeout = OperationFailure.timedOut(answered: 0, required: 1, silent: [])
        var next = transaction.begin()

        for _ in 0..<3 {
            #expect(acts(next) == ["attempt b", "attempt c", "attempt a"])
            next = transaction.receive([granted, .failed(timeout), granted])
            #expect(acts(next) == ["release b", "release c", "release a"])
            next = transaction.receive([granted, granted, granted])
        }

        #expect(next == .ended(.refused(timeout)))
    }

    @Test("A transaction whose reads are postponed holds no lock until it tries again")
    func postponement() {
        let swap = EntryUpdate(key: bytes("a"), value: .store([1]), reportsPrevious: true)
        let steps: [SlotTransaction.Step] = [
            .update(swap), .update(EntryUpdate(key: bytes("b"), value: .delete)),
        ]
        var transaction = CrossSlotTransaction(requiring: [], steps: steps, holder: 7, concern: .all)
        guard case .ask(let attempts) = transaction.begin() else { preconditionFailure("it has keys") }
        let previews: [[SlotTransaction.Step]?] = attempts.map {
            if case .transaction(let part, _) = $0 { part.locking?.previews } else { nil }
        }
        let postponed = CacheAnswer.failed(.postponed(RequestSize(byteCount: 300_000)))

        #expect(previews == [[], [.read(key: bytes("a"))]])
        #expect(acts(transaction.receive([granted, postponed])) == ["release b", "release a"])
        #expect(acts(transaction.receive([granted, granted])) == ["attempt b", "attempt a"])
    }

    @Test("A transaction that always finds a slot busy gives up, and releases all")
    func alwaysBusy() {
        var transaction = transaction()
        var progress = transaction.begin()

        for _ in 0..<400 where acts(progress).first != "release b" {
            progress = transaction.receive(acts(progress).count == 3 ? [granted, granted, busy] : [granted])
        }

        #expect(acts(progress) == ["release b", "release c", "release a"])
        #expect(
            transaction.receive([granted, granted, granted])
                == .ended(.refused(.overloaded(pending: 132, maximum: 131))))
    }

    @Test(
        "When one primary declines or fails to lock, all are released and nothing is done",
        arguments: [false, true])
    func obstacle(fails: Bool) {
        var transaction = transaction()
        _ = transaction.begin()

        let next = transaction.receive([busy, granted, fails ? .failed(failure) : declined])

        #expect(acts(next) == ["release b", "release c", "release a"])
        #expect(
            transaction.receive([granted, granted, granted])
                == .ended(fails ? .refused(failure) : .decided(nil)))
    }

    @Test("When one of several commits fails or declines, the transaction is torn", arguments: [false, true])
    func torn(fails: Bool) {
        var transaction = transaction()
        _ = transaction.begin()
        _ = transaction.receive([granted, granted, granted])

        let end = transaction.receive([
            .decided([made(1)]), fails ? .failed(failure) : declined, .decided([made(2)]),
        ])

        #expect(end == .ended(.torn(fails ? failure : nil)))
    }

    @Test("When the only commit declines, nothing was done")
    func soleCommit() {
        var transaction = transaction(writing: "c")
        _ = transaction.begin()
        _ = transaction.receive([granted, granted, granted])

        #expect(acts(transaction.receive([granted, declined, granted])).count == 3)
        #expect(transaction.receive([granted, granted, granted]) == .ended(.decided(nil)))
    }

    @Test("Reading under locks keeps them until they are abandoned")
    func reading() {
        var transaction = CrossSlotTransaction(
            requiring: [], steps: [.read(key: bytes("a")), .read(key: bytes("b"))], holder: 7, concern: .one,
            aim: .read)
        _ = transaction.begin()

        #expect(acts(transaction.receive([granted, granted])) == ["use b", "use a"])
        #expect(transaction.receive([granted, granted]) == .ended(.decided([.missing, .missing])))
        #expect(acts(transaction.abandon()) == ["release b", "release a"])
    }

    @Test("Reads that keep losing their locks give up")
    func lostLocks() {
        var transaction = CrossSlotTransaction(
            requiring: [], steps: [.read(key: bytes("a"))], holder: 7, concern: .all)
        var progress = transaction.begin()

        for _ in 0..<12 { progress = transaction.receive([acts(progress) == ["commit a"] ? busy : granted]) }

        #expect(progress == .ended(.refused(.overloaded(pending: 4, maximum: 3))))
    }
}
