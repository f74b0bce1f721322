/// One operation at one pipeline depth.
struct ComparedLoad {
    let name: String
    let operation: ClientOperation
    let depth: Int
    /// The default for a round at full speed.
    let requestCount: Int

    static let all = [
        ComparedLoad(name: "set-p16", operation: .set, depth: 16, requestCount: 400_000),
        ComparedLoad(name: "setex-p16", operation: .setExpiring, depth: 16, requestCount: 300_000),
        ComparedLoad(name: "get-p16", operation: .get, depth: 16, requestCount: 600_000),
        ComparedLoad(name: "set-p1", operation: .set, depth: 1, requestCount: 60_000),
        ComparedLoad(name: "get-p1", operation: .get, depth: 1, requestCount: 60_000),
        ComparedLoad(name: "mget10-p4", operation: .getMany, depth: 4, requestCount: 60_000),
        ComparedLoad(name: "incr-p16", operation: .increment, depth: 16, requestCount: 200_000),
        ComparedLoad(name: "expire-p16", operation: .expire, depth: 16, requestCount: 200_000),
        ComparedLoad(name: "eval-p16", operation: .incrementByScript, depth: 16, requestCount: 50_000),
    ]

    /// How many batches hold at least `requestCount` requests.
    func batchCount(for requestCount: Int) -> Int { (requestCount + depth - 1) / depth }
}
