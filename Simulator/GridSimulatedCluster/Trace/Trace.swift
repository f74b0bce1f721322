import GridCollections
package import GridDeterminism

/// What happened, in three forms: a digest of everything, a short account for people, and the last events.
package struct Trace {
    /// What is recorded.
    package enum Kind: UInt8 {
        case start = 1
        case end
        case wake
        case mail
        case connected
        case bytes
        case lost
        case change
        case request
        case answer
        case state
        case datagram
    }

    /// One recorded event.
    private struct Report {
        let time: Instant
        let kind: Kind
        let member: Int
        let machine: Int
        let byteCount: Int
        let text: String
    }

    /// All that was recorded, in order: equal runs have equal digests.
    package private(set) var digest = RunDigest()
    private var latest: [Report] = []
    private var latestPosition = 0
    package private(set) var notes: [TimelineEntry] = []
    /// How many notes were taken of each kind, in the order of `TimelineEntry.Kind`.
    private var noteCounts = [Int](repeating: 0, count: TimelineEntry.Kind.allCases.count)
    private let sink: ((TraceEvent) -> Void)?

    private static let latestCount = 40
    /// How many notes of one kind are kept: views change so often in a large cluster that they would leave no room for
    /// the faults.
    private static let maximumNoteCount = 20_000

    init(sink: ((TraceEvent) -> Void)?) {
        self.sink = sink
    }

    package mutating func record(
        _ kind: Kind, at time: Instant, member: Int, machine: Machine, peer: Int? = nil, bytes: [UInt8] = [],
        text: String = ""
    ) {
        digest.combine(time.nanoseconds)
        digest.combine(UInt64(member) << 32 | UInt64(machine.index) << 8 | UInt64(kind.rawValue))
        if !bytes.isEmpty { digest.combine(bytes.span) }
        if !text.isEmpty { digest.combine(text) }
        if let sink {
            sink(
                TraceEvent(
                    time: time, kind: "\(kind)", member: member, machine: machine.index, peer: peer,
                    byteCount: bytes.count, text: text))
        }
        keep(
            Report(
                time: time, kind: kind, member: member, machine: machine.index, byteCount: bytes.count,
                text: text))
    }

    /// Adds numbers that describe the state of something to the digest.
    package mutating func record(state words: [UInt64], at time: Instant) {
        digest.combine(time.nanoseconds)
        for word in words { digest.combine(word) }
    }

    package mutating func note(_ entry: TimelineEntry) {
        if let sink {
            sink(
                TraceEvent(
                    time: entry.time, kind: "note", subject: entry.kind.rawValue, member: entry.member,
                    text: entry.text))
        }
        noteCounts[entry.kind.position] += 1
        guard noteCounts[entry.kind.position] <= Self.maximumNoteCount else { return }
        notes.append(entry)
        guard noteCounts[entry.kind.position] == Self.maximumNoteCount else { return }
        let text = "further events of this kind are omitted: \(entry.kind)"
        notes.append(TimelineEntry(time: entry.time, kind: .other, text: text))
    }

    /// Whether anybody will see a note of this kind that is taken now.
    func isInterested(in kind: TimelineEntry.Kind) -> Bool {
        sink != nil || noteCounts[kind.position] < Self.maximumNoteCount
    }

    private mutating func keep(_ reported: Report) {
        if latest.count < Self.latestCount {
            latest.append(reported)
        } else {
            latest[latestPosition] = reported
            latestPosition = (latestPosition + 1) % Self.latestCount
        }
    }

    /// The last recorded events in words, the latest last.
    package var latestLines: [String] {
        (latest[latestPosition...] + latest[..<latestPosition]).map(Self.line)
    }

    private static func line(of reported: Report) -> String {
        let machine = TraceEvent.name(ofMachine: reported.machine)
        var line = "\(reported.time.inSeconds)  \(ClusterLayout.memberName(reported.member)) \(machine)"
        line += " \(reported.kind)"
        if reported.byteCount > 0 { line += " \(reported.byteCount)" }
        if !reported.text.isEmpty { line += " \(reported.text)" }
        return line
    }
}

extension SimulatedCluster {
    package func record(
        _ kind: Trace.Kind, _ life: MemberLife, machine: Machine, peer: Int? = nil, bytes: [UInt8] = [],
        text: String = ""
    ) {
        trace.record(
            kind, at: now, member: life.member, machine: machine, peer: peer, bytes: bytes, text: text)
    }
}

extension Instant {
    /// The seconds since the beginning with six decimals, for people.
    package var inSeconds: String {
        let microseconds = nanoseconds / 1_000
        let fraction = String(microseconds % 1_000_000)
        let whole = String(microseconds / 1_000_000)
        let padding = String(repeating: " ", count: max(0, 4 - whole.utf8.count))
        return padding + whole + "." + String(repeating: "0", count: 6 - fraction.utf8.count) + fraction
    }
}
