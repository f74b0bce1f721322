import GridDeterminism

/// An estimate of the p95 of a peer's response times.
///
/// It keeps a single number, which rises a little for each slower answer, and falls by a nineteenth of that for each faster one.
/// So it settles where one answer in twenty is slower, and follows changes of the peer's speed.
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
