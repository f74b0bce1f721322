/// The distinct members of several sets, each with a score and the number of sets that have it.
///
/// It refers to the members in their lists instead of copying them.
struct MemberTally {
    struct Row {
        fileprivate let list: Int32
        fileprivate let position: Int32
        var count = 1
        var score: Double
    }

    private static let unused: Int32 = -1

    /// In the order in which the members were added.
    private(set) var rows: [Row] = []
    private let lists: [PackedItems]
    /// A hash table of positions in `rows` with linear probing, which is at most half full.
    private var places: [Int32]

    /// Makes a tally to which up to `capacity` members of `lists` can be added.
    init(of lists: [PackedItems], capacity: Int) {
        self.lists = lists
        places = Array(repeating: Self.unused, count: 2 * capacity + 1)
    }

    func member(of row: Row) -> ArraySlice<UInt8> { lists[Int(row.list)][Int(row.position)] }

    /// Counts a member of a list; one that has no row yet gets one only if it `mayBeNew`.
    mutating func count(
        at position: Int, inList list: Int, score: Double, mayBeNew: Bool, merge: (Double, Double) -> Double
    ) {
        let member = lists[list][position]
        var place = Int(UInt(bitPattern: member.hashValue) % UInt(places.count))
        while places[place] != Self.unused {
            let index = Int(places[place])
            if self.member(of: rows[index]) == member {
                rows[index].count += 1
                return rows[index].score = merge(rows[index].score, score)
            }
            place = (place + 1) % places.count
        }
        guard mayBeNew else { return }
        places[place] = Int32(rows.count)
        rows.append(Row(list: Int32(list), position: Int32(position), score: score))
    }

    /// Keeps the members that are in `count` sets, or all, and sorts them if they are `ranked`; nothing can be counted afterwards.
    mutating func finish(keepingCount count: Int?, ranked: Bool) {
        places = []
        if let count { rows.removeAll { $0.count != count } }
        guard ranked else { return }
        let lists = lists
        rows.sort {
            guard $0.score == $1.score else { return $0.score < $1.score }
            return lists[Int($0.list)][Int($0.position)]
                .lexicographicallyPrecedes(lists[Int($1.list)][Int($1.position)])
        }
    }
}
