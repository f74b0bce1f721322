package import GridReplication

extension CrossSlotTransaction {
    /// Performs the requests of a round side by side, and completes with their answers in order.
    package typealias Round = (_ requests: [CacheRequest], _ completion: @escaping ([CacheAnswer]) -> Void) ->
        Void

    /// Takes the transaction through all its rounds, so that its caller's scheduling cannot delay a commit.
    ///
    /// The ticket counts as sent from the commit on. If it is withdrawn before that, the locks are released and nothing is done.
    package func run(
        holding ticket: RequestTicket, by round: @escaping Round, then completion: @escaping (Outcome) -> Void
    ) {
        var transaction = self
        func proceed(to progress: Progress) {
            switch progress {
            case .ended(let outcome): completion(outcome)
            case .ask(let requests):
                let goesOn =
                    requests.contains(where: \.isUpdate)
                    ? ticket.send() : ticket.isAwaited || requests[0].locking?.act == .release
                guard goesOn else { return proceed(to: transaction.abandon()) }
                round(requests) { proceed(to: transaction.receive($0)) }
            }
        }
        proceed(to: transaction.begin())
    }
}
