import GridDeterminism
import GridIdentity
import GridReplication
import GridStore

/// Finds out how many bytes of values a forwarded request would return, before it is executed or takes any lock.
///
/// Nothing that it looks at counts as a read.
struct AnswerEstimate {
    let replica: Replica
    let wall: WallTime

    /// The size of the answer if it exceeds `limit`, or else `nil`.
    ///
    /// What a script returns cannot be known, so it is taken to return its keys' values only if `distrustsScripts`.
    func byteCount(of forwarded: borrowing ForwardedRequest, exceeding limit: Int, distrustsScripts: Bool)
        -> Int?
    {
        var byteCount = 0
        switch forwarded.operation {
        case .read(let key, _):
            byteCount = forwarded.options.part.range(inByteCount: stringByteCount(ofKey: key.span)).count
        case .update(let update):
            byteCount = self.byteCount(of: [.update(update)], exceeding: limit)
        case .transaction(let transaction) where transaction.script != nil:
            for step in transaction.steps.dropLast() where distrustsScripts {
                byteCount += entryByteCount(ofKey: step.key)
            }
        case .transaction(let transaction):
            byteCount = self.byteCount(
                of: transaction.postponableSteps, exceeding: limit)
        }
        // A transaction may name one value thousands of times, but its answer is cut off.
        return byteCount > limit ? min(byteCount, 2 * replica.store.configuration.maximumValueByteCount) : nil
    }

    /// Exact if the result exceeds `limit`; reads of collections are only tried if the whole collections would exceed it.
    private func byteCount(of steps: [SlotTransaction.Step], exceeding limit: Int) -> Int {
        var (byteCount, collectionByteCount) = (0, 0)
        for step in steps where step.offset > 0 {
            let key = step.key
            byteCount += gapByteCount(before: step.offset, inKey: key.span)
        }
        for step in steps where step.tellsValue {
            if case .update(let update) = step, update.isRead {
                collectionByteCount += entryByteCount(ofKey: update.key)
            } else {
                let key = step.key
                byteCount += step.extent.byteCount(of: stringByteCount(ofKey: key.span))
            }
        }
        guard byteCount + collectionByteCount > limit else { return byteCount }
        // The executor fails the steps behind this much.
        let maximum = replica.store.configuration.maximumValueByteCount
        for case .update(let update) in steps where update.isRead && byteCount < maximum {
            byteCount += resultByteCount(of: update)
        }
        return byteCount
    }

    /// The length of the string under `key`; zero if there is none.
    func stringByteCount(ofKey key: Span<UInt8>) -> Int {
        EntryOutlines(of: replica.store, at: wall).outline(ofKey: key).flatMap {
            $0.kind == nil ? $0.byteCount : nil
        } ?? 0
    }

    /// How many zeros an edit at `offset` adds to a string, if they make a large value; the entry node may get a copy of it.
    func gapByteCount(before offset: Int, inKey key: Span<UInt8>) -> Int {
        guard offset > RequestSize.largeByteCount, offset <= replica.store.configuration.maximumValueByteCount
        else { return 0 }
        let byteCount = offset - stringByteCount(ofKey: key)
        return byteCount > RequestSize.largeByteCount ? byteCount : 0
    }

    private func entryByteCount(ofKey key: [UInt8]) -> Int {
        EntryOutlines(of: replica.store, at: wall).outline(ofKey: key.span)?.byteCount ?? 0
    }

    private func resultByteCount(of read: EntryUpdate) -> Int {
        let (key, operand) = (read.key, read.operand)
        var decision = Executor(replica).decision(read.rule, at: wall)
        // A read that fails returns no values.
        let report = try? CollectionEntries(of: replica.store).operate(
            forKey: key.span, replica.fingerprint(of: key.span), at: wall, operand: operand.span,
            countsAsRead: false
        ) { head, held, isLive in
            decision.decide(head, held: held, isLive: isLive) { preconditionFailure("a read is not stamped") }
        }
        return report?.result.items.count ?? 0
    }
}
