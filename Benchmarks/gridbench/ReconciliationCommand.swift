import GridCommandLine
import GridDeterminism
import GridReplication
import GridStore

/// Prints what it costs two owners to find out how their copies differ.
struct ReconciliationCommand {
    private var keyCount = 10_000_000

    private static let keyCounts = 1_092...100_000_000

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        keyCount = try arguments.number("--keys", in: Self.keyCounts) ?? keyCount
    }

    func run() {
        print("coded symbols for each difference of two sets")
        print(Table.line("differences", "mean", "worst"))
        for count in [1, 2, 3, 5, 10, 30, 100, 1_000, 10_000] { printSymbols(forDifferences: count) }
        print("\nbytes on the wire until two owners of 1,092 slots and \(keyCount) keys know all differences")
        print(Table.line("keys that differ", "bytes", "for each", "messages"))
        for count in [0, 100, 1_000, 10_000, 100_000] {
            var owners = DivergedOwners(keyCount: keyCount, differingCount: count)
            owners.compare()
            let share = count == 0 ? "" : "\(owners.byteCount / count)"
            print(Table.line("\(count)", "\(owners.byteCount)", share, "\(owners.messageCount)"))
        }
    }

    private func printSymbols(forDifferences count: Int) {
        var random = SeededRandom(seed: UInt64(count))
        let roundCount = max(3, 3_000 / count)
        var (sum, worst) = (0, 0)
        for _ in 0..<roundCount {
            let difference = (0..<count).map { _ in
                KeyVersion(
                    timestamp: random.next(), keyHash: UInt32(truncatingIfNeeded: random.next()), origin: 1)
            }
            var (left, right) = (SymbolEncoder(difference), SymbolEncoder([]))
            var decoder = SymbolDecoder()
            while !decoder.isComplete { decoder.receive(left.next(1), right.next(1)) }
            sum += decoder.symbolCount
            worst = max(worst, decoder.symbolCount)
        }
        let (mean, greatest) = (sum * 100 / (count * roundCount), worst * 100 / count)
        print(Table.line("\(count)", Table.decimal(mean), Table.decimal(greatest)))
    }
}
