import GridDeterminism
import GridIdentity
import GridRuntime

/// Finds out whether an address accepts connections of a given transport protocol, without sending any application data.
///
/// Confined to the thread of its loop. It lives until it is over, which is after ``timeout`` at the latest.
enum ProtocolInquiry {
    /// The timeout of an inquiry.
    private static let timeout = Duration.seconds(1)

    /// Probes the address once, and calls `onAnswer` only if it accepts `wanted`.
    static func ask(
        for wanted: TransportProtocol, at address: NodeAddress, on loop: EventLoop,
        onAnswer: @escaping () -> Void
    ) {
        switch wanted {
        case .tcp:
            let stream = TCPStream.connect(to: address, on: loop, timeout: timeout)
            stream.onConnected = {
                stream.close()
                onAnswer()
            }
        case .quic:
            loop.lookUp(address) { addresses in
                // An address that cannot be resolved or connected to counts as not answering.
                guard let remote = addresses.first.flatMap(SocketAddress.init(literal:)),
                    let socket = try? DatagramSocket.connected(to: remote)
                else { return }
                askForVersions(through: socket, on: loop, onAnswer)
            }
        }
    }

    private static func askForVersions(
        through socket: DatagramSocket, on loop: EventLoop, _ onAnswer: @escaping () -> Void
    ) {
        // The loop is stopping, or the system has no room.
        guard let watch = try? SocketWatch(socket.descriptor, on: loop) else { return }
        let question = VersionQuestion(name: SystemEntropy.seed())
        let deadline = LoopTimer(on: loop)
        func end() {
            watch.close()
            deadline.close()
        }
        watch.onReadable = {
            // Safe because `memory` is not used after the closure returns. A receive error means that nothing listens there.
            let isAnswered = unsafe loop.withReadBuffer { memory in
                guard let arrival = try? unsafe socket.receive(into: memory) else { return false }
                // Safe because `arrival.byteCount` bytes were received.
                let datagram = unsafe UnsafeRawBufferPointer(rebasing: memory[..<arrival.byteCount])
                return unsafe question.isAnswered(by: datagram.assumingMemoryBound(to: UInt8.self).span)
            }
            end()
            if isAnswered { onAnswer() }
        }
        deadline.onFire = end
        deadline.arm(at: loop.now + timeout)
        unsafe question.datagram.withUnsafeBytes { bytes in
            // Safe because `send` does not keep the pointer. If the datagram is lost, the next refused connection probes again.
            _ = unsafe socket.send(bytes, segmentByteCount: bytes.count)
        }
    }
}
