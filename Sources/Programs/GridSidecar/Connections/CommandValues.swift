import GridReplication
import GridRuntime

/// The values that a command outside the pipeline has read, and holds until it replies or has written its result.
///
/// Confined to the thread of the connection's loop.
final class CommandValues {
    private let account: ClientAccount
    private var commandNumber: UInt64 = 0
    private var readByteCount = 0
    /// The size of the largest read or transaction that has begun, which reserves room before its bytes have arrived.
    private var reservedByteCount = 0
    /// The sizes with which a transaction's attempts to lock were postponed, by the first key of each.
    private var lockedReadSizes: [[UInt8]: RequestSize] = [:]
    private var recordedByteCount = 0

    init(in account: ClientAccount) { self.account = account }

    /// Notes the next requests of the command with this number.
    func begin(_ requests: [CacheRequest], ofCommand number: UInt64) {
        if exchange(&commandNumber, with: number) != number {
            (readByteCount, reservedByteCount, lockedReadSizes) = (0, 0, [:])
        }
        // A transaction carries what the command has made of its reads, which may be more than those.
        for request in requests {
            if case .transaction = request { reservedByteCount = max(reservedByteCount, request.byteCount) }
        }
        record()
    }

    func add(byteCount: Int) {
        readByteCount += byteCount
        record()
    }

    /// Returns whether a read of `byteCount` bytes, or of an unknown size if zero, may begin; if not, ask again soon.
    func admitsRead(ofByteCount byteCount: Int) -> Bool {
        guard readByteCount + byteCount >= BufferHolding.largeByteCount else { return true }
        guard account.admitsReads() else { return false }
        reservedByteCount = max(reservedByteCount, byteCount)
        record()
        return true
    }

    func expect(_ size: RequestSize, ofLockedReads key: [UInt8]) { lockedReadSizes[key] = size }

    func lockedReadSize(of key: [UInt8]) -> RequestSize { lockedReadSizes[key] ?? .unknown }

    /// Like ``admitsRead(ofByteCount:)``, for a transaction that is about to take its locks.
    func admitsLockedReads() -> Bool {
        let byteCount = lockedReadSizes.values.reduce(0) { $0 + $1.byteCount }
        // A transaction that has its room may hold locks by now, and must not wait again.
        return byteCount <= reservedByteCount || admitsRead(ofByteCount: byteCount)
    }

    /// Stops counting the values, once the command waits for no request.
    func release() {
        if exchange(&recordedByteCount, with: 0) > 0 { account.record(commandValueByteCount: 0) }
    }

    private func record() {
        let byteCount = max(readByteCount, reservedByteCount)
        guard abs(byteCount - recordedByteCount) >= BufferHolding.largeByteCount else { return }
        recordedByteCount = byteCount
        account.record(commandValueByteCount: byteCount)
    }
}
