private import GridDeterminism
package import GridIdentity
package import GridTLS

extension TCPStream {
    /// Connects to a member or a server.
    ///
    /// `timeout` covers the DNS lookup, the connection and, with a `session`, the TLS handshake.
    ///
    /// A host name is looked up without holding up the loop; its addresses are tried in turn. ``onConnected`` or
    /// ``onClosed`` follows. On a loop that is stopping the stream is closed already, and neither follows.
    package static func connect(
        to address: NodeAddress, on loop: EventLoop, timeout: Duration, securedBy session: TLSSession? = nil
    ) -> TCPStream {
        let stream = TCPStream(on: loop, remoteAddress: address)
        stream.encryption = session.map { StreamEncryption($0, on: loop) }
        guard !loop.isStopping else { return stream }
        let deadline = LoopTimer(on: loop)
        deadline.onFire = { stream.end(.timedOut(address)) }
        deadline.onLoopStop = { stream.loopStops() }
        deadline.arm(at: loop.now + timeout)
        if let literal = SocketAddress(literal: address) {
            stream.connect(to: [literal], deadline: deadline)
        } else if let resolution = NameResolution.start(
            address, on: loop,
            { addresses in
                stream.resolved(to: addresses)
            })
        {
            stream.phase = .resolving(resolution, deadline: deadline)
        } else {
            deadline.close()
            stream.fail(with: .cannotResolve(host: address.host))
        }
        return stream
    }

    private func resolved(to addresses: [SocketAddress]) {
        guard case .resolving(_, let deadline) = phase else { return }
        connect(to: addresses[...], deadline: deadline)
    }

    /// Tries the addresses until the system agrees to connect to one of them.
    private func connect(
        to addresses: ArraySlice<SocketAddress>, deadline: LoopTimer, after failure: SystemErrorCode? = nil
    ) {
        var failure = failure
        var rest = addresses
        while let next = rest.popFirst() {
            do throws(SystemErrorCode) {
                phase = .connecting(
                    try TCPSocket(connectingTo: next, for: self), rest: rest, deadline: deadline)
                return
            } catch {
                failure = error
            }
        }
        deadline.close()
        guard let address = remoteAddress else { preconditionFailure("connecting without an address") }
        fail(with: failure.map { SocketError($0, at: address) } ?? .cannotResolve(host: address.host))
    }

    /// Handles the result of one connection attempt, and tries the next address if it failed.
    func connectEnded() {
        guard case .connecting(let socket, let rest, let deadline) = phase else { return }
        if let failure = socket.takeFailure() {
            socket.close()
            connect(to: rest, deadline: deadline, after: failure)
        } else if let encryption {
            encryption.deadline = deadline
            open(socket)
        } else {
            deadline.close()
            open(socket)
            onConnected?()
        }
    }

    /// Fails the connection; the error is reported at the end of the iteration.
    private func fail(with error: SocketError) {
        phase = .ending(nil, error)
        actAtIterationEnd()
    }
}
