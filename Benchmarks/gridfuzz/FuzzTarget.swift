import GridCollections
import GridCommands
import GridDeterminism
import GridLink
import GridMembership
import GridStore
import GridTLS
import GridWire

/// Where bytes that somebody else has chosen come in.
enum FuzzTarget: String, CaseIterable {
    /// Frames of a stream, however it is cut.
    case frames
    /// The first frame of either side of a connection.
    case hello
    /// What members say of each other.
    case members
    /// Requests for entries, entries, and comparisons of them.
    case data
    /// Entries on their way into a store, compressed ones among them.
    case entries
    /// An operation on a collection of each kind, small and large.
    case operation
    /// The flat form of a collection, or a patch, on its way into a store that holds the key.
    case collection
    /// Steps that take collections and strings across the sizes at which the store lays them out differently.
    case layouts
    /// The manifest of a snapshot, and a block of its entries.
    case snapshot
    /// What clients of Redis ask, scripts among it.
    case redis
    /// Commands on collections, which are made of the words that they know.
    case commands
    /// A dump of Redis: an RDB file, and the payload of `RESTORE`.
    case rdb
    /// The text of a script.
    case lua
    /// What clients of memcached ask.
    case memcached
    /// The same in its binary protocol.
    case binary
    /// The first words of an encrypted connection.
    case tls
    #if QUIC && os(Linux)
        /// The first datagram of a stranger.
        case quic
    #endif

    /// Sets up the target.
    ///
    /// - Parameter secretPath: a file with the secret that members share.
    /// - Returns: what reads bytes, and ends the process when something that must hold does not.
    /// - Throws: ``CredentialProblem`` when the secret cannot be used.
    func open(secretPath: String) throws(CredentialProblem) -> (Span<UInt8>) -> Void {
        switch self {
        case .frames: return readFrames
        case .hello: return readHello
        case .members:
            let victim = Founder().controlPlane()
            return { bytes in
                rewriteMembershipMessage(bytes)
                victim.receive(bytes)
            }
        case .data:
            let victim = Founder().dataPlane()
            return { victim.receive($0) }
        case .entries:
            let store = ShardedStore(Founder.storeConfiguration)
            return { merge($0, into: store) }
        case .operation:
            let shelf = CollectionShelf()
            return { shelf.operate($0) }
        case .collection:
            let shelf = CollectionShelf()
            return { shelf.merge($0) }
        case .layouts:
            return { input in
                var run = LayoutRun([UInt8](copying: input))
                run.run()
            }
        case .commands:
            let host = ClientHost(.redis, keepsEntries: true)
            return { serveCollectionCommands($0, at: host) }
        case .snapshot:
            let store = ShardedStore(Founder.storeConfiguration)
            return { restore($0, into: store) }
        case .rdb:
            let host = ClientHost(.redis, keepsEntries: true)
            return { readDump($0, restoringAt: host) }
        case .redis, .memcached:
            let host = ClientHost(self == .redis ? .redis : .memcached)
            return { host.serve($0) }
        case .binary:
            let hosts = [ClientHost(.memcached), ClientHost(.memcached, users: "user a on >b ~a* +@all")]
            return { serveBinaryFrames($0, at: hosts) }
        case .lua:
            let host = ClientHost(.redis)
            return { script in
                let request =
                    "*4\r\n$4\r\nEVAL\r\n$\(script.count)\r\n".utf8 + [UInt8](copying: script)
                    + "\r\n$1\r\n1\r\n$1\r\na\r\n".utf8
                host.serve(request.span)
            }
        case .tls:
            let credentials = try TLSCredentials(.secrets(secretPath), for: nil)
            return { greet(credentials, with: $0) }
        #if QUIC && os(Linux)
            case .quic:
                let carrier = try quicCarrier(credentials: TLSCredentials(.secrets(secretPath), for: nil))
                return { greet(carrier, with: $0) }
        #endif
        }
    }
}

/// Reads a stream as a whole and in pieces, and the bytes as a payload.
private func readFrames(_ bytes: Span<UInt8>) {
    let whole = frames(in: bytes, pieceByteCount: max(1, bytes.count))
    precondition(frames(in: bytes, pieceByteCount: 7) == whole, "it matters how a stream is cut")
    var writer = WireWriter()
    writer.writeFrame(kind: 40) { $0.writeBytes(bytes) }
    let copy = frames(in: writer.span, pieceByteCount: 1_000)
    precondition(copy == [[40] + [UInt8](copying: bytes)], "a frame is not read as it was written")
}

/// The frames that are found before the stream is damaged, each as its kind and its payload.
private func frames(in stream: Span<UInt8>, pieceByteCount: Int) -> [[UInt8]] {
    var decoder = FrameDecoder(maximumPayloadByteCount: 1 << 20)
    var frames: [[UInt8]] = []
    for start in stride(from: 0, to: stream.count, by: pieceByteCount) {
        decoder.append(stream.extracting(start..<min(start + pieceByteCount, stream.count)))
        // Damage is what most streams have.
        while let frame = try? decoder.withNextFrame({ [$0] + [UInt8](copying: $1) }) { frames.append(frame) }
    }
    return frames
}

/// Greets both sides of a connection.
private func readHello(_ payload: Span<UInt8>) {
    var writer = WireWriter()
    writer.writeFrame(kind: HandshakeKind.hello) { $0.writeBytes(payload) }
    var handshake = InboundHandshake(local: Founder.identity)
    if case .needsMoreBytes = handshake.receive(writer.span) {
        preconditionFailure("a whole frame is no answer")
    }
    for kind in [HandshakeKind.welcome, HandshakeKind.refusal] {
        var links = LinkTable(local: Founder.identity, lane: .data, configuration: LinkConfiguration())
        var effects: [LinkEffect] = []
        let now = Founder.now.instant
        let sent = links.send(kind: 40, to: Founder.identity.address, at: now, into: &effects) { _ in }
        guard let link = sent else { preconditionFailure("a new table connects") }
        links.opened(link, at: now, into: &effects)
        _ = links.receiveHandshake(kind: kind, payload: payload, on: link, at: now, into: &effects)
    }
}

/// Requires that what can be read means the same when it is written and read again.
private func rewriteMembershipMessage(_ bytes: Span<UInt8>) {
    // Most messages are malformed.
    guard !bytes.isEmpty, let message = try? MembershipMessage.decode(bytes.extracting(1...)) else { return }
    let again = try? MembershipMessage.decode(message.encoded().span)
    precondition(again == message, "\(message) became \(String(describing: again))")
}
