import GridDeterminism

/// Within which time 95 of 100 answers of a peer come.
///
/// It keeps a single number, which goes up a little for each answer that took longer, and down by a nineteenth of that for
/// each that did not; so it comes to rest where one in twenty takes longer, and follows when the peer changes.
///
/// Source: Ma, Muthukrishnan, Sandler, "Frugal Streaming for Estimating Quantiles" (2013).
struct AnswerTime: Hashable, Sendable {
    /// `nil` before the first answer.
    private(set) var bound: Duration?

    mutating func add(_ time: Duration) {
        guard let bound else {
            self.bound = time * 2
            return
        }
        let step = max(bound / 16, .microseconds(1))
        self.bound = time > bound ? bound + step * 19 / 20 : max(.zero, bound - step / 20)
    }
}
