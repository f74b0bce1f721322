/// Finds the most requested keys in constant memory: each key may hold one of two counters until others have outvoted it.
///
/// Counts are lower bounds, and nearly exact for keys with more than a thousandth of the requests.
struct HotKeyFinder {
    struct Finding: Sendable {
        var key: [UInt8] = []
        var count = 0
    }

    private struct Counter {
        var keyHash: UInt64 = 0
        var votes = 0
        var finding = Finding()
    }

    private static let counterCount = 1 << 15
    private static let maximumKeyByteCount = 512

    private var counters = [Counter](repeating: Counter(), count: counterCount)

    mutating func add(_ key: ArraySlice<UInt8>, hash: UInt64) {
        let (first, second) = (
            Int(hash % UInt64(Self.counterCount)), Int(hash >> 16 % UInt64(Self.counterCount))
        )
        if counters[first].keyHash == hash { return count(key, at: first) }
        if counters[second].keyHash == hash { return count(key, at: second) }
        let weaker = counters[first].votes <= counters[second].votes ? first : second
        guard counters[weaker].votes <= 1 else { return counters[weaker].votes -= 1 }
        (counters[weaker].keyHash, counters[weaker].votes, counters[weaker].finding.count) = (hash, 1, 1)
    }

    private mutating func count(_ key: ArraySlice<UInt8>, at index: Int) {
        counters[index].votes += 1
        counters[index].finding.count += 1
        if counters[index].finding.count == 2 {
            counters[index].finding.key = Array(key.prefix(Self.maximumKeyByteCount))
        }
    }

    /// The hottest first; none that was requested only once.
    func hottest(_ count: Int) -> [Finding] {
        Array(counters.map(\.finding).filter { $0.count > 1 }.sorted { $0.count > $1.count }.prefix(count))
    }
}
