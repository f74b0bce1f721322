import GridDeterminism
import GridReplication
import Testing

@testable import GridNode

@Suite("Admission of transactions over several primaries")
final class TransactionGateTests {
    private let gate = TransactionGate(for: DataPlaneConfiguration())
    private let now = Instant(nanoseconds: 1_000_000_000)
    private let cluster = PlaneCluster(4)
    /// The numbers of the transactions that have waited, in the order of their admission.
    private var resumed: [Int] = []

    init() { gate.follow(cluster.replicas[0].ownership) }

    private func attempts(at members: [UInt16], keyCount: Int = 1) -> [CacheRequest] {
        members.map { member in
            let step = SlotTransaction.Step.read(key: cluster.key(ownedBy: [member, 0]))
            let part = SlotTransaction(
                steps: Array(repeating: step, count: keyCount), locking: .init(.attempt, holder: 1))
            return .transaction(part, concern: .one)
        }
    }

    private func begin(_ count: Int, _ requests: [CacheRequest]) -> [TransactionGate.Admission] {
        (0..<count).map { number in
            let admission = gate.admit(requests, at: now)
            if !admission.isGranted { gate.wait(for: admission) { [unowned self] in resumed.append(number) } }
            return admission
        }
    }

    @Test("Of a burst only a window begins, and the others follow in order unless their clients have gone")
    func burst() {
        let admissions = begin(5_000, attempts(at: [1, 2]))
        #expect(admissions.count(where: \.isGranted) == 32)

        gate.end(admissions[33], at: now)
        gate.end(admissions[0], at: now)
        _ = gate.serve(at: now)

        // The prompt transaction has also widened the windows.
        #expect(resumed == [32, 34])
    }

    @Test("A large transaction takes half a window")
    func size() {
        #expect(begin(10, attempts(at: [1, 2], keyCount: 1_000)).count(where: \.isGranted) == 2)
    }

    @Test("A slow primary gets fewer transactions, and holds up none that do not need it")
    func slowPrimary() {
        let requests = attempts(at: [1, 2])
        let admissions = begin(100, requests)

        for admission in admissions.prefix(32) {
            gate.note(.decided([]), to: requests[1], after: .milliseconds(300), of: admission)
            gate.end(admission, at: now + .milliseconds(300))
        }
        _ = gate.serve(at: now + .milliseconds(300))

        #expect(resumed.count == 16)
        #expect(gate.admit(attempts(at: [1, 3]), at: now + .milliseconds(300)).isGranted)
    }

    @Test("Transactions that never end hold up the others for at most ten timeouts")
    func silence() throws {
        _ = begin(33, attempts(at: [1, 2]))

        let first = try #require(gate.serve(at: now))
        let second = try #require(gate.serve(at: first))

        #expect(resumed.isEmpty && gate.serve(at: second) == nil)
        #expect(resumed == [32] && second == now + .seconds(10))
    }

    @Test("A gate that closes resumes everybody")
    func close() {
        let admissions = begin(35, attempts(at: [1, 2]))

        gate.close(at: now)

        #expect(resumed == [32, 33, 34] && admissions.allSatisfy(\.isGranted))
    }
}
