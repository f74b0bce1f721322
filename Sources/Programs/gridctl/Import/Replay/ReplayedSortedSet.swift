import GridRDB

/// The scores by member, and the members in order in pages, so that a change moves at most one page.
final class ReplayedSortedSet: ReplayedValue {
    typealias Item = RedisValue.ScoredMember

    private static let maximumPageCount = 512
    private static let scoreByteCount = 8

    private(set) var scores: [[UInt8]: Double] = [:]
    private(set) var byteCount = 0
    /// The items in order, split into pages of which none is empty.
    private var pages: [[Item]] = []

    init(_ items: [Item]) { for item in items { put(item) } }

    convenience init() { self.init([]) }

    var elementCount: Int { scores.count }
    var content: RedisValue { .sortedSet(Array(pages.joined())) }

    static func precedes(_ left: Item, _ right: Item) -> Bool {
        left.score == right.score
            ? left.member.lexicographicallyPrecedes(right.member) : left.score < right.score
    }

    func put(_ item: Item) {
        remove(item.member)
        scores[item.member] = item.score
        byteCount += item.member.count + Self.scoreByteCount
        guard !pages.isEmpty else { return pages.append([item]) }
        let (page, index) = place { Self.precedes($0, item) }
        pages[page].insert(item, at: index)
        guard pages[page].count > Self.maximumPageCount else { return }
        let half = Self.maximumPageCount / 2
        pages.insert(Array(pages[page][half...]), at: page + 1)
        pages[page].removeSubrange(half...)
    }

    func remove(_ member: [UInt8]) {
        guard let score = scores.removeValue(forKey: member) else { return }
        byteCount -= member.count + Self.scoreByteCount
        let (page, index) = place { Self.precedes($0, Item(member: member, score: score)) }
        pages[page].remove(at: index)
        if pages[page].isEmpty { pages.remove(at: page) }
    }

    /// How many items at the start satisfy a condition that no later one does.
    func rank(after isBefore: (Item) -> Bool) -> Int {
        guard !pages.isEmpty else { return 0 }
        let (page, index) = place(after: isBefore)
        return pages[..<page].reduce(index) { $0 + $1.count }
    }

    func items(at ranks: Range<Int>) -> [Item] {
        var (items, start) = ([Item](), 0)
        for page in pages {
            guard start < ranks.upperBound else { break }
            items += page[(ranks.lowerBound - start..<ranks.upperBound - start).clamped(to: page.indices)]
            start += page.count
        }
        return items
    }

    /// - Precondition: there is a page.
    private func place(after isBefore: (Item) -> Bool) -> (page: Int, index: Int) {
        let page = Self.partitionPoint(below: pages.count - 1) { isBefore(pages[$0][pages[$0].count - 1]) }
        return (page, Self.partitionPoint(below: pages[page].count) { isBefore(pages[page][$0]) })
    }

    private static func partitionPoint(below count: Int, _ isBefore: (Int) -> Bool) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if isBefore(middle) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
