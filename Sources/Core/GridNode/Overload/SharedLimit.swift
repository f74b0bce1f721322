/// A limit that the peers of a data plane share, so that a slow one cannot use it up.
///
/// A peer may take more while it holds less than what is left of twice the limit. So a single peer reaches the limit, two reach two
/// thirds of it each, and they still leave room for a third. What a peer holds beyond the limit does not count against the others.
///
/// Source: Choudhury and Hahne, "Dynamic Queue Length Thresholds for Shared-Memory Packet Switches" (1998).
struct SharedLimit: Sendable {
    private let limit: Int
    private var unused: Int

    init(_ limit: Int) { (self.limit, unused) = (limit, 2 * limit) }

    /// Whether even a peer that holds nothing has to wait.
    var isExhausted: Bool { unused <= 0 }

    func hasRoom(forPeerHolding held: Int) -> Bool { held < unused }

    /// Changes what one peer holds.
    mutating func add(_ amount: Int, to held: inout Int) {
        unused -= min(held + amount, limit) - min(held, limit)
        held += amount
    }
}
