import GridCollections

/// A shard, its lock, and what can be read without it, as a view.
@safe struct LockedShard: Sendable {
    let number: Int
    let directory: ShardDirectory
    // Memory safety: the address of a state that the store keeps in place until nobody uses it any more.
    private let address: UInt

    init(number: Int, directory: ShardDirectory, state: UnsafePointer<Locked<Shard>>) {
        self.number = number
        self.directory = directory
        address = UInt(bitPattern: state)
    }

    /// Calls `body` with the shard, which nobody else changes meanwhile.
    @inline(__always)
    func withLock<Result: ~Copyable, Failure: Error>(
        _ body: (inout sending Shard) throws(Failure) -> sending Result
    ) throws(Failure) -> sending Result {
        try unsafe UnsafePointer<Locked<Shard>>(bitPattern: address).unsafelyUnwrapped.pointee.withLock(body)
    }

    /// The same, unless this thread has `held` it already.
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
    // Memory safety: where the mutex keeps the shard; it is lent only while that is locked.
    let address: UInt
}

extension [LockedShard] {
    /// Adds up what `body` says of the shards, which are locked one after the other.
    func sum(_ body: (inout Shard) -> Int) -> Int {
        reduce(0) { sum, shard in sum + shard.withLock { body(&$0) } }
    }
}

/// The shards that a thread has locked; used within the locks only.
@safe struct LockedShards: ~Copyable {
    // Memory safety: by the number of the shard, where the mutex keeps one that is locked; zero for the others. The locks last
    // longer than any use of this, and meanwhile nobody else comes by the shards.
    private var addresses: [UInt]

    init(count: Int) { addresses = Array(repeating: 0, count: count) }

    mutating func include(_ held: HeldShard) { addresses[held.number] = held.address }

    /// Locks `shards` one within the other, and calls `body` meanwhile.
    ///
    /// Everybody who needs several locks takes them in ascending order, so nobody waits in a circle.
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
