private import GridDeterminism
private import GridReplication

/// The meta commands of memcached.
///
/// Quiet mode (`q`) suppresses the reply to a success without a value, and to a miss of `mg`.
let metaCommands: [CommandSpecification] = [
    .init("mg", arity: -2, .readsOnly, keys: .one, metaGet),
    .init("ms", arity: -2, .writes, keys: .one, metaSet),
    .init("md", arity: -2, .writes, keys: .one, metaDelete),
    .init("ma", arity: -2, .writes, keys: .one, metaArithmetic),
    .init("me", arity: -2, .readsOnly, keys: .one, metaDebug),
    .init("mn", arity: 1, [], [], metaNothing),
]

/// `mg key flag …`.
private func metaGet(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
    -> CommandOutcome
{
    let meta = try MetaRequest(request, flagsFrom: 2, to: request.count, known: "bcfhklNOqRstuvT")
    var fetch = ItemFetch(
        key: meta.name(for: client), expiry: try meta.expiry("T", for: client),
        missExpiry: try meta.expiry("N", for: client),
        touchesLast: meta.has("R", before: "T"))
    if let seconds: Int64 = try meta.number("R"), seconds > 0 {
        fetch.refreshHorizon = client.expiry(afterSeconds: seconds).applied(to: nil)
    }
    return fetch.begin(client) { outcome, client in
        guard let held = outcome.item else {
            meta.write("EN", isUsual: true, to: &client)
            return .replied
        }
        let state =
            (held.lease == .taken ? " Z" : "") + (held.isStale ? " X" : "") + (held.lease == .won ? " W" : "")
        meta.write(held, state: state, to: &client)
        return .replied
    }
}

/// `ms key length flag …`, and the data.
private func metaSet(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
    -> CommandOutcome
{
    guard request.count > 2 else { throw CommandError("CLIENT_ERROR bad command line format") }
    guard request.integer(at: 2) ?? -1 >= 0 else { throw CommandError("CLIENT_ERROR bad data chunk") }
    let meta = try MetaRequest(request, flagsFrom: 3, to: request.count - 1, known: "bcCFIkMNOqsT")
    let mode: ItemStorage.Mode =
        switch (meta.text("M") ?? "S").uppercased() {
        case "S", "SET": .set
        case "E", "ADD": .add
        case "R", "REPLACE": .replace
        case "A", "APPEND": .append
        case "P", "PREPEND": .prepend
        default: throw CommandError("CLIENT_ERROR invalid mode for ms M token")
        }
    let storage = ItemStorage(
        key: meta.name(for: client), mode: mode,
        item: MemcachedItem(flags: try meta.number("F") ?? 0, data: request.bytes(at: request.count - 1)),
        expiry: try meta.expiry("T", for: client) ?? client.defaultExpiry, token: try meta.number("C"),
        firstExpiry: try meta.expiry("N", for: client), acceptsOutdatedToken: meta.has("I"))
    return storage.begin(client, then: meta.telling(tokenOfFailure: 0))
}

/// `md key flag …`.
private func metaDelete(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
    -> CommandOutcome
{
    let meta = try MetaRequest(request, flagsFrom: 2, to: request.count, known: "bCIkOqT")
    var deletion = ItemDeletion(key: meta.name(for: client), token: try meta.number("C"), seesLeases: true)
    let expiry = try meta.expiry("T", for: client)
    if meta.has("I") { deletion.staleExpiry = expiry ?? .keep }
    return deletion.begin(client) { outcome, client in
        meta.telling()(outcome.item == nil ? outcome : .done(nil), &client)
    }
}

/// `ma key flag …`: adds to a number, or takes from it.
private func metaArithmetic(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
    -> CommandOutcome
{
    let meta = try MetaRequest(request, flagsFrom: 2, to: request.count, known: "bcCDJkMNOqtTv")
    let isIncrement =
        switch (meta.text("M") ?? "I").uppercased() {
        case "I", "INCR", "+": true
        case "D", "DECR", "-": false
        default: throw CommandError("CLIENT_ERROR invalid mode for ma M token")
        }
    let arithmetic = ItemArithmetic(
        key: meta.name(for: client), amount: try meta.number("D") ?? 1, isIncrement: isIncrement,
        token: try meta.number("C"),
        expiry: try meta.expiry("T", for: client) ?? .keep, firstExpiry: try meta.expiry("N", for: client),
        firstNumber: try meta.number("J") ?? 0)
    return arithmetic.begin(client, then: meta.telling())
}

/// `me key`: what is known about an item.
private func metaDebug(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
    -> CommandOutcome
{
    let meta = try MetaRequest(request, flagsFrom: 2, to: request.count, known: "b")
    let name = request.text(at: 1)
    return .conclude([client.read(meta.name(for: client))]) { answers, client in
        guard let entry = answers[0].entry else { return client.writeLine("EN") }
        let held = HeldItem(entry, for: client)
        client.writeLine(
            "ME \(name) exp=\(held.secondsToLive(at: client.now)) cas=\(held.token) size=\(entry.value.count)"
        )
    }
}

private func metaNothing(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
    client.writeLine("MN")
    return .replied
}

extension MetaRequest {
    /// The expiry behind a flag; `nil` without the flag.
    fileprivate func expiry(_ letter: Unicode.Scalar, for client: ClientState) throws(CommandError)
        -> EntryUpdate.ExpiryChange?
    {
        try number(letter).map { client.expiry(afterSeconds: $0) }
    }

    /// Answers with the code for the outcome of a change.
    fileprivate func telling(tokenOfFailure token: UInt64? = nil) -> ItemReply {
        { outcome, client in
            switch outcome {
            case .done(let held?) where has("v"): write(held, to: &client)
            case .done(let held): write("HD", held, isUsual: true, to: &client)
            case .notStored: write("NS", token: token, to: &client)
            case .exists: write("EX", token: token, to: &client)
            case .notFound: write("NF", token: token, to: &client)
            }
        }
    }

    /// Writes a return code and the requested flags; in quiet mode, writes nothing if `isUsual`.
    fileprivate func write(
        _ code: String, _ held: HeldItem? = nil, token: UInt64? = nil, isUsual: Bool = false,
        to client: inout ClientState
    ) {
        guard !isUsual || !has("q") else { return }
        client.writeLine(code + answers(about: held, orToken: token, at: client.now))
    }

    /// Writes an item, with its data if the client wants that.
    fileprivate func write(_ held: HeldItem, state: String = "", to client: inout ClientState) {
        let answers = answers(about: held, at: client.now) + state
        guard has("v") else { return client.writeLine("HD" + answers) }
        client.writeBlock(Array("VA \(held.item.data.count)\(answers)".utf8), held.item.data)
    }
}
