private import GridCollections
package import GridIdentity

/// How many connections each address may have to this process at a time, and how many it has.
package final class ConnectionAllowance: Sendable {
    /// One of the connections that an address may have; it is free again when the last reference goes.
    package final class Place: Sendable {
        private let allowance: ConnectionAllowance
        private let host: String

        fileprivate init(_ allowance: ConnectionAllowance, _ host: String) {
            self.allowance = allowance
            self.host = host
        }

        deinit { allowance.free(host) }
    }

    /// The limit for each address.
    package let maximumCount: Int
    /// The number of connections by host; hosts without any have no entry.
    private let counts = Locked<[String: Int]>([:])

    package init(maximumCount: Int) {
        precondition(maximumCount > 0, "nobody can connect when \(maximumCount) connections are allowed")
        self.maximumCount = maximumCount
    }

    /// Takes a place for a connection from `address`; `nil` when all are taken.
    package func claim(for address: NodeAddress) -> Place? {
        let isFree = counts.withLock { counts in
            let count = counts[address.host, default: 0]
            guard count < maximumCount else { return false }
            counts[address.host] = count + 1
            return true
        }
        return isFree ? Place(self, address.host) : nil
    }

    private func free(_ host: String) {
        counts.withLock { counts in
            guard let count = counts[host] else { preconditionFailure("\(host) has no connection") }
            counts[host] = count > 1 ? count - 1 : nil
        }
    }
}
