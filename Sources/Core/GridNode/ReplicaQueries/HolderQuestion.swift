import GridWire

/// One message of the kind `sharedPoll`, which asks an owner whether it holds some keys; the answer has a byte for each.
struct HolderQuestion: Sendable {
    /// How many keys a message may name.
    static var maximumCount: Int { RequestBatch.maximumCount }

    let node: UInt16
    /// The positions of the keys in the asker's list.
    private(set) var indices: [Int] = []

    /// Adds the key at `index` to the last of the `questions` for `node`, or to a new one if that is full.
    static func add(_ index: Int, for node: UInt16, to questions: inout [HolderQuestion]) {
        var position = questions.lastIndex { $0.node == node } ?? questions.count
        if position == questions.count || questions[position].indices.count == maximumCount {
            position = questions.count
            questions.append(HolderQuestion(node: node))
        }
        questions[position].indices.append(index)
    }

    /// Writes the message; `writeKey` writes the key at a position as counted bytes.
    func write(into writer: inout WireWriter, writeKey: (Int, inout WireWriter) -> Void) {
        writer.writeCount(indices.count)
        for index in indices { writeKey(index, &writer) }
    }

    /// The positions of the keys that the owner may hold; a key for which `holdings` has no byte counts as held.
    func held(accordingTo holdings: Span<UInt8>) -> [Int] {
        indices.indices.filter { $0 >= holdings.count || holdings[$0] != 0 }.map { indices[$0] }
    }
}
