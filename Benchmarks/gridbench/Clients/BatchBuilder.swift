/// Sorts keys into requests and batches, each of which names only keys of one server.
struct BatchBuilder {
    private let depth: Int
    private let routing: Routing
    private let form: RequestForm
    /// For each server, the keys of a request that needs more.
    private var keys: [[String]]
    /// For each server, the batch that is being filled.
    private var open: [RequestBatch]

    /// The batches that have `depth` requests.
    private(set) var full: [RequestBatch] = []

    init(depth: Int, routing: Routing, form: RequestForm) {
        self.depth = depth
        self.routing = routing
        self.form = form
        keys = routing.ports.map { _ in [] }
        open = routing.ports.indices.map(RequestBatch.init)
    }

    /// The batches that have some requests, but fewer.
    var partial: [RequestBatch] { open.filter { $0.requestCount > 0 } }

    mutating func add(_ number: Int, for operation: ClientOperation) {
        let key = RequestForm.key(number, for: operation)
        let server = routing.server(of: key)
        keys[server].append(key)
        guard keys[server].count == operation.keyCount else { return }
        open[server].append(operation, keys: keys[server], in: form)
        keys[server].removeAll()
        guard open[server].requestCount == depth else { return }
        full.append(open[server])
        open[server] = RequestBatch(server: server)
    }
}
