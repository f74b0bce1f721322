import GridIdentity
package import GridReplication
import GridStore

// How failures of the cluster are reported to clients.
//
// The first word decides what a client library does. `CLUSTERDOWN` and `TRYAGAIN` make libraries try again, some at
// once and by themselves. So they are only used where trying again is safe: the request was a read, or changed
// nothing. A write whose fate is unknown has a word that no library knows (`TIMEOUT`): only the caller can decide.

extension CommandError {
    /// Creates the error for a command with these answers; returns `nil` if no request failed.
    ///
    /// A failure that leaves a write in doubt takes precedence over others.
    init?(failuresOf answers: [CacheAnswer], isUpdate: Bool) {
        var worst: OperationFailure?
        var failureCount = 0
        for case .failed(let failure) in answers {
            failureCount += 1
            if worst == nil || isUpdate && failure.leavesWriteInDoubt && worst?.leavesWriteInDoubt == false {
                worst = failure
            }
        }
        guard let worst else { return nil }
        let error = CommandError(worst, isUpdate: isUpdate)
        guard answers.count > 1 else {
            self = error
            return
        }
        let others = isUpdate ? "; the others were applied" : ""
        self.init(
            message: error.message + Array(" (\(failureCount) of \(answers.count) keys failed\(others))".utf8)
        )
    }

    /// The error of one request that failed.
    init(_ failure: OperationFailure, isUpdate: Bool) {
        let doubt = isUpdate && failure.leavesWriteInDoubt
        let consequence =
            doubt ? "the write may have been applied" : isUpdate ? "it was not applied" : "try again"
        switch failure {
        case .timedOut(let answered, let required, let silent):
            self.init(
                "\(isUpdate ? "TIMEOUT" : "TRYAGAIN") \(answered) of \(required) required owners answered in time"
                    + "\(Self.list(silent, as: "no reply from")); \(consequence)")
        case .ownersUnreachable(let answered, let required, let unreachable):
            self.init(
                "\(doubt ? "TIMEOUT" : "CLUSTERDOWN") \(answered) of \(required) required owners answered, the "
                    + "others cannot be reached\(Self.list(unreachable, as: "unreachable:")); \(consequence)")
        case .stalenessUnproven(let holders):
            self.init(
                "TRYAGAIN no owner can prove that it has every write up to the staleness bound"
                    + "\(Self.list(holders, as: "waiting for")); \(consequence)")
        case .postponed:
            preconditionFailure("a postponed request begins again")
        case .notAString:
            self = .wrongType
        case .outOfMemory:
            self.init("OOM command not allowed when used memory > 'maxmemory'.")
        case .outdated:
            self.init("TRYAGAIN the owners do not have this connection's writes; \(consequence)")
        case .invalidKey(let byteCount, let maximum):
            self.init("ERR invalid key: it has \(byteCount) bytes, 1 to \(maximum) are allowed")
        case .valueTooLarge(_, let maximum) where !isUpdate:
            self.init("ERR the values total more than the reply limit of \(maximum) bytes")
        case .valueTooLarge(let byteCount, let maximum):
            self.init(
                "ERR string exceeds maximum allowed size (\(byteCount) bytes, at most \(maximum) fit)")
        case .clockTooFarAhead:
            self.init("ERR an owner rejected the write because this node's clock is too far ahead")
        case .overloaded(let pending, let maximum):
            self.init(
                "BUSY \(pending) requests are pending and the limit is \(maximum); it was not applied, "
                    + "try again later"
            )
        case .shuttingDown:
            self.init("CLUSTERDOWN this node is shutting down; nothing was done")
        case .notReady:
            self.init(
                "LOADING this node is still joining its cluster or restoring a snapshot; nothing was done, try again"
            )
        }
    }

    /// The error of a request that was read to its end and not carried out.
    init(_ refusal: RESPRefusal) {
        switch refusal {
        case .bulkTooLong(let byteCount, let maximum):
            self.init(.valueTooLarge(byteCount: byteCount, maximum: maximum), isUpdate: true)
        case .requestTooLong(let maximum):
            self.init("ERR the request is too long: its arguments may total at most \(maximum) bytes")
        case .itemTooLong:
            self = .itemTooLong
        }
    }

    private static func list(_ nodes: [NodeID], as word: String) -> String {
        guard !nodes.isEmpty else { return "" }
        let names = nodes.prefix(4).map(\.name).joined(separator: ", ")
        return " (\(word) \(names)\(nodes.count > 4 ? ", …" : ""))"
    }
}

extension [CacheRequest] {
    /// The failure for the first key that is empty or too long; `nil` if all keys are valid.
    var firstInvalidKey: OperationFailure? {
        let maximum = StoreConfiguration.maximumKeyByteCount
        for request in self {
            guard let key = request.keys.first(where: { !(1...maximum).contains($0.count) }) else { continue }
            return .invalidKey(byteCount: key.count, maximum: maximum)
        }
        return nil
    }
}

extension CacheRequest {
    /// All keys that the request is about; some may be there twice.
    package var keys: [[UInt8]] {
        switch self {
        case .read, .boundedRead, .orderedRead, .update: [key]
        case .transaction(let transaction, _): transaction.keys
        }
    }
}
