package import GridStore

/// Makes the coded symbols of a set one after the other, without end.
package struct SymbolEncoder: Sendable {
    private var items: [(item: KeyVersion, path: SymbolPath)]
    /// How many symbols have been made or skipped.
    package private(set) var count = 0

    /// - Precondition: no item occurs twice.
    package init(_ items: [KeyVersion]) {
        self.items = items.map { ($0, SymbolPath(of: $0)) }
    }

    /// Makes the next `symbolCount` symbols.
    ///
    /// - Complexity: O(items · log(symbols)) for all symbols together.
    package mutating func next(_ symbolCount: Int) -> [CodedSymbol] {
        let end = count + symbolCount
        var symbols = [CodedSymbol](repeating: CodedSymbol(), count: symbolCount)
        for index in items.indices {
            while items[index].path.number < end {
                symbols[items[index].path.number - count].toggle(items[index].item)
                items[index].path.advance()
            }
        }
        count = end
        return symbols
    }

    /// Skips the first `symbolCount` symbols.
    package mutating func skip(_ symbolCount: Int) {
        for index in items.indices {
            while items[index].path.number < symbolCount { items[index].path.advance() }
        }
        count = symbolCount
    }
}
