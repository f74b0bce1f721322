package import GridDeterminism

/// What the HTTP port reports about the server for Redis and memcached clients, which an embedded member does not link.
package protocol ClientPort: Sendable {
    var statistics: ServerStatistics { get }
    var families: [CommandFamily: FamilyCounts] { get }
    /// `nil` until the server has started.
    var traffic: (any TrafficSource)? { get }
}

/// Records a sample of the clients' requests.
package protocol TrafficSource: Sendable {
    /// Begins a recording; returns `false` while another one goes on.
    func begin(salt: [UInt8], partsPerMillion: Int, at now: WallTime) -> Bool
    /// Returns what was recorded since the last call, and ends the recording if `ends` is set.
    func fetch(salt: [UInt8], ends: Bool, at now: WallTime) -> TrafficBatch
}

/// A part of a recording.
package enum TrafficBatch: Sendable {
    /// All rows up to a time.
    case rows([UInt8], until: WallTime)
    /// Requests arrived faster than their rows were fetched, and the recording has ended.
    case overrun
    /// There is no recording with this salt.
    case unknown
}
