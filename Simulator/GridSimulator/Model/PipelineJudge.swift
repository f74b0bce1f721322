import GridReplication
import GridSimulatedCluster
import GridVersioning

/// Checks that the requests of a pipeline on one key take effect once, and in order.
///
/// In a healthy cluster the versions in the answers show the order. Under faults, the values that the pipeline reads do: each of its
/// appends adds a numbered mark. No mark may appear twice, no acknowledged one after a later one, and none before it was sent.
struct PipelineJudge {
    private let prefix: [UInt8]
    /// How many requests the client's earlier pipelines had, and the latest one; a mark is the number of its request.
    private var formerCount = 0
    private var count = 0

    init(client: Int) { prefix = Array("<pipeline \(client):".utf8) }

    /// Begins a pipeline; returns its requests, with marks as the operands of appends.
    mutating func marking(_ requests: [CacheRequest]) -> [CacheRequest] {
        (formerCount, count) = (formerCount + count, requests.count)
        return requests.enumerated().map { index, request in
            guard case .update(var update, let concern) = request, case .edit(.append) = update.value else {
                return request
            }
            update.value = .edit(.append(prefix + "\(formerCount + index)>".utf8))
            return .update(update, concern: concern)
        }
    }

    /// Judges the pipeline; a request has no answer if its node has ended.
    func judge(_ answers: [CacheAnswer?], isHealthy: Bool) -> Verdict {
        let finding = (isHealthy ? disorder(ofVersionsIn: answers) : nil) ?? disorder(ofMarksIn: answers)
        return Verdict(.order, finding.map { .violated("in a pipeline, \($0)") } ?? .held)
    }

    private func disorder(ofVersionsIn answers: [CacheAnswer?]) -> String? {
        var (written, seen) = (Version.least, Version.least)
        for (index, answer) in answers.enumerated() {
            if case .found(let entry) = answer {
                guard entry.version >= written else {
                    return "request \(index) read \(entry.version), before \(written)"
                }
                seen = max(seen, entry.version)
            } else if case .updated(let result) = answer, let version = result.version {
                guard version > seen else { return "request \(index) wrote \(version), not after \(seen)" }
                (written, seen) = (version, version)
            }
        }
        return nil
    }

    private func disorder(ofMarksIn answers: [CacheAnswer?]) -> String? {
        for case (let index, .found(let entry)?) in answers.enumerated() {
            let marks = marks(in: entry.value)
            guard Set(marks).count == marks.count else {
                return "request \(index) read a mark twice: \(marks)"
            }
            let own = marks.map { $0 - formerCount }.filter { $0 >= 0 }
            let acknowledged = own.filter { if case .updated = answers[$0] { true } else { false } }
            guard acknowledged == acknowledged.sorted(), own.allSatisfy({ $0 < index }) else {
                return "request \(index) read the appends of requests \(own)"
            }
        }
        return nil
    }

    private func marks(in value: [UInt8]) -> [Int] {
        value.indices.filter { value[$0] == prefix[0] && value[$0...].starts(with: prefix) }.compactMap {
            start in
            let digits = value[(start + prefix.count)...].prefix { $0 != UInt8(ascii: ">") }
            return Int(String(decoding: digits, as: UTF8.self))
        }
    }
}
