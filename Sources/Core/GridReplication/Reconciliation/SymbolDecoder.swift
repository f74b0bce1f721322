package import GridStore

/// Finds the items in which two sets differ from the differences of their coded symbols.
///
/// A symbol that is the sum of a single item reveals that item, and removing the item from the other symbols reveals further
/// ones. About 1.4 symbols for each item of a large difference suffice, and up to twice as many of a small one.
///
/// Symbols come from a peer and may be invalid, so the number of symbols bounds both the decoded items and the work.
package struct SymbolDecoder: Sendable {
    /// The differences of the two sets' symbols, with the decoded items removed.
    private var symbols: [CodedSymbol] = []
    private var found: [(item: KeyVersion, path: SymbolPath)] = []

    /// Whether the symbols contradict each other: they do not belong to two sets.
    package private(set) var isContradictory = false

    package init() {}

    /// How many symbols have been received.
    package var symbolCount: Int { symbols.count }

    /// Whether all differences are known: nothing is left of symbol 0, in which every item takes part.
    package var isComplete: Bool { symbols.first?.isEmpty ?? false }

    /// The items that one of the sets has and the other has not.
    package var difference: [KeyVersion] { found.map(\.item) }

    /// Takes the next symbols of both sets.
    ///
    /// - Precondition: there are equally many.
    package mutating func receive(_ left: [CodedSymbol], _ right: [CodedSymbol]) {
        precondition(left.count == right.count, "\(left.count) symbols against \(right.count)")
        let start = symbols.count
        for (index, symbol) in left.enumerated() {
            var difference = symbol
            difference.formDifference(right[index])
            symbols.append(difference)
        }
        for index in found.indices { takeOut(index) }
        var candidates = Array(start..<symbols.count)
        while let candidate = candidates.popLast(), !isContradictory {
            guard let item = symbols[candidate].singleItem else { continue }
            peel(item, candidates: &candidates)
        }
    }

    private mutating func peel(_ item: KeyVersion, candidates: inout [Int]) {
        // With valid symbols, each decoded item empties one symbol for good, so there cannot be more items than symbols.
        guard found.count < symbols.count else {
            isContradictory = true
            return
        }
        found.append((item, SymbolPath(of: item)))
        while let number = takeOutNext(found.count - 1) { candidates.append(number) }
    }

    private mutating func takeOut(_ index: Int) {
        while takeOutNext(index) != nil {}
    }

    /// Takes a found item out of the next symbol that it is in; returns that symbol's number, or `nil` at the end.
    private mutating func takeOutNext(_ index: Int) -> Int? {
        let number = found[index].path.number
        guard number < symbols.count else { return nil }
        symbols[number].toggle(found[index].item)
        found[index].path.advance()
        return number
    }
}
