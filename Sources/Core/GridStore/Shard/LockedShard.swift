import GridCollections

/// A shard, its lock, and what can be read without it, as a view.
@safe struct LockedShard: Sendable {
    let number: Int
    let directory: ShardDirectory
    // Memory safety: the address of a state that the store keeps in place for its whole lifetime.
    private let address: UInt

    init(number: Int, directory: ShardDirectory, state: UnsafePointer<Locked<Shard>>) {
        self.number = number
        self.directory = directory
        address = UInt(bitPattern: state)
    }

    /// Calls `body` with the shard while holding its lock.
    @inline(__always)
    func withLock<Result: ~Copyable, Failure: Error>(
        _ body: (inout sending Shard) throws(Failure) -> sending Result
    ) throws(Failure) -> sending Result {
        try unsafe UnsafePointer<Locked<Shard>>(bitPattern: address).unsafelyUnwrapped.pointee.withLock(body)
    }

    /// Calls `body` with the shard, and takes its lock unless `held` shows that this thread has it already.
    @inline(__always)
    func withLock<Result, Failure: Error>(
        unless held: HeldShard?, _ body: (inout Shard) throws(Failure) -> sending Result
    ) throws(Failure) -> sending Result {
        guard let held else { return try withLock { (shard) throws(Failure) in try body(&shard) } }
        precondition(held.number == number, "shard \(number) is used within the lock of shard \(held.number)")
        return try unsafe body(
            &UnsafeMutablePointer<Shard>(bitPattern: held.address).unsafelyUnwrapped.pointee)
    }
}

/// A shard whose lock this thread keeps across several calls of the store; see ``ShardedStore/hold(_:in:at:_:)``.
package struct HeldShard {
    let number: Int
    // Memory safety: the address of the shard inside its lock, which is used only while the lock is held.
    let address: UInt
}

extension [LockedShard] {
    /// Sums the results of `body` over the shards, which are locked one after the other.
    func sum(_ body: (inout Shard) -> Int) -> Int {
        reduce(0) { sum, shard in sum + shard.withLock { body(&$0) } }
    }
}

/// The shards that a thread has locked; used within the locks only.
@safe struct LockedShards: ~Copyable {
    // Memory safety: the address of each locked shard inside its lock, by shard number; zero for the other shards. The locks are held
    // during every use of this value, and nothing else accesses the shards meanwhile.
    private var addresses: [UInt]

    init(count: Int) { addresses = Array(repeating: 0, count: count) }

    mutating func include(_ held: HeldShard) { addresses[held.number] = held.address }

    /// Locks `shards` one within the other, and calls `body` meanwhile.
    ///
    /// Every caller that needs several locks takes them in ascending order, which prevents deadlocks.
    mutating func lock(_ shards: ArraySlice<LockedShard>, then body: (borrowing LockedShards) -> Void) {
        guard let first = shards.first else { return body(self) }
        guard addresses[first.number] == 0 else { return lock(shards.dropFirst(), then: body) }
        first.withLock { shard in
            addresses[first.number] = unsafe withUnsafeMutablePointer(to: &shard) { UInt(bitPattern: $0) }
            lock(shards.dropFirst(), then: body)
        }
    }

    /// - Precondition: the shard with this number is locked.
    func withShard(_ number: Int, _ body: (inout Shard) throws(StoreError) -> Void) throws(StoreError) {
        guard let shard = unsafe UnsafeMutablePointer<Shard>(bitPattern: addresses[number]) else {
            preconditionFailure("shard \(number) is changed without being locked")
        }
        try unsafe body(&shard.pointee)
    }
}
