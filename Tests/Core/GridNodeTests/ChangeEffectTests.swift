import GridDeterminism
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("What an operation on a collection is to watchers")
struct ChangeEffectTests {
    @Test(
        "Only the removal of members that are not there goes unseen",
        arguments: [(CollectionOperation.Code.remove, 0, false), (.remove, 1, true), (.put, 0, true)])
    func effect(code: CollectionOperation.Code, count: Int64, isSeen: Bool) {
        let operation = CollectionOperation(code, of: .hash)
        let version = Version(timestamp: HybridTimestamp(packed: 1), origin: OriginTag(rawValue: 0))
        var decision = UpdateDecision(
            UpdateRule(.operate(isRead: false)), at: WallTime(milliseconds: 0),
            maximumValueByteCount: 99)
        var result = CollectionResult(number: count)
        (result.hadElements, result.hasElements) = (true, true)

        _ = decision.decide(OperationHead(operation.span), held: nil, isLive: false) { version }
        decision.conclude(CollectionReport(result: result, version: version))

        #expect(decision.effect == (isSeen ? .stored : .unseen))
    }
}
