/// A group of commands that metrics count together, so that the number of series is fixed.
package enum CommandFamily: String, CaseIterable, Sendable {
    case string, hash, set, list
    case sortedSet = "sorted_set"
    case keyspace, script, transaction, pubsub, memcached
    /// Commands about the connection or the server, some of which wait on purpose.
    case other

}

/// Why a command was answered with an error.
package enum ErrorCause: String, CaseIterable, Sendable {
    case timeout, unavailable
    case outOfMemory = "out_of_memory"
    case denied, redirect
    /// The request itself, such as its syntax, the type of its key, or its script.
    case request

    /// `kind` is the first word of the error.
    package init(kind: String) {
        self =
            switch kind {
            case "TIMEOUT", "TRYAGAIN": .timeout
            case "CLUSTERDOWN", "LOADING", "BUSY": .unavailable
            case "OOM": .outOfMemory
            case "NOAUTH", "NOPERM", "WRONGPASS": .denied
            case "MOVED": .redirect
            default: .request
            }
    }

    /// Whether the error is the cluster's fault rather than the client's.
    package var isOfServer: Bool { [.timeout, .unavailable, .outOfMemory].contains(self) }
}
