import Foundation
import GridCache
import GridCommandLine
import GridIdentity

/// Writes a key in every slot, because the first writes to a slot of a new cluster may have to ask its other owners.
enum SlotWarmUp {
    /// One key for each slot.
    static let keys: [String] = {
        var keys = [String?](repeating: nil, count: KeySlot.count)
        // Half as many names would cover the slots.
        for number in 0..<400_000 {
            let key = "warm:\(number)"
            let bytes = Array(key.utf8)
            keys[Int(KeySlot(of: bytes.span).index)] = key
        }
        precondition(!keys.contains(nil), "a slot has no key")
        return keys.compactMap(\.self)
    }()

    /// A write does not confirm its slot while members still exchange their placements, so the keys are written again after a pause.
    private static let (passCount, pauseInSeconds) = (3, 1.0)
    private static let depth = 128

    static func run(through routing: Routing) throws(CommandProblem) {
        let connections = try routing.ports.map(CommandConnection.init)
        let keysOfServer = Dictionary(grouping: keys, by: routing.server)
        for pass in 0..<passCount {
            if pass > 0 { Thread.sleep(forTimeInterval: pauseInSeconds) }
            for (server, keys) in keysOfServer {
                try connections[server].require(keys.map { ["SET", $0, "1"] }, depth: depth)
            }
        }
    }

    static func run(through member: GridCache) async throws {
        for pass in 0..<passCount {
            if pass > 0 { try await Task.sleep(for: .seconds(pauseInSeconds)) }
            try await withThrowingDiscardingTaskGroup { group in
                for first in stride(from: 0, to: keys.count, by: depth) {
                    group.addTask {
                        for key in keys[first...].prefix(depth) {
                            try await member.set(key, to: [1] as [UInt8])
                        }
                    }
                }
            }
        }
    }
}
