import GridCollections
import GridDeterminism
package import GridIdentity
import GridNode
package import GridReplication
package import GridStore
package import GridVersioning
private import Synchronization

/// Collects keyspace events until they are published; any thread may use it.
///
/// The entry node publishes the events of commands, and the key's primary those of the store, so the cluster publishes each event
/// once. An expiry happens at every owner; its messages carry an identity for deduplication, so several owners may publish it.
package final class KeyEvents: Sendable {
    package struct Message: Sendable {
        /// The slot of the key.
        package let slot: KeySlot
        package let message: ChannelMessage
        /// Whether a command of this node's clients has caused it, as opposed to the store.
        package let isOfCommand: Bool
    }

    private struct Event {
        let word: String
        let name: [UInt8]
        let isOfStore: Bool
        /// The version that has expired.
        let expired: Version?
    }

    private struct State {
        var events: [Event] = []
        var byteCount = 0
        var droppedCount: UInt64 = 0
        var wake: (@Sendable () -> Void)?
    }

    /// The limit on the memory of queued events, beyond which those of the store are dropped.
    static let maximumByteCount = 8 << 20

    private let state = Locked(State())
    private let selected = Atomic<UInt16>(0)
    private let supervision: Supervision

    init(_ supervision: Supervision) { self.supervision = supervision }

    /// Whether any selected event class is caused by client commands.
    package var watchesRequests: Bool { supervision[.keyEvents] }

    /// Whether the event `new` is selected.
    package var watchesAddedKeys: Bool { selection.contains(.added) }

    package var selection: KeyEventSelection {
        get { KeyEventSelection(rawValue: selected.load(ordering: .relaxed)) }
        set {
            selected.store(newValue.rawValue, ordering: .relaxed)
            // Events of the store, such as evictions, do not require inspecting commands.
            supervision[.keyEvents] = !newValue.isDisjoint(with: [
                .generic, .string, .missed, .list, .set, .hash, .sortedSet,
            ])
        }
    }

    package var isPending: Bool { state.withLock { !$0.events.isEmpty } }

    package var droppedCount: UInt64 { state.withLock { $0.droppedCount } }

    /// Sets a callback for when the store adds the first event; whoever notes those of a command has to publish them.
    ///
    /// `wake` must be brief and must not call the store.
    package func observe(_ wake: @escaping @Sendable () -> Void) { state.withLock { $0.wake = wake } }

    /// Removes and returns what is to be published.
    ///
    /// `speaksFor` returns whether this node publishes the store's events for a slot; expiries are always included.
    package func takeMessages(speaksFor: (KeySlot) -> Bool) -> [Message] {
        let events = state.withLock { state in
            state.byteCount = 0
            return exchange(&state.events, with: [])
        }
        return events.flatMap { event in
            let slot = KeySlot(of: event.name.span)
            return !event.isOfStore || event.expired != nil || speaksFor(slot)
                ? messages(of: event).map { Message(slot: slot, message: $0, isOfCommand: !event.isOfStore) }
                : []
        }
    }

    package func note(_ event: EntryEvent, ofKey name: Span<UInt8>, _ version: Version) {
        switch event {
        case .added: add("new", .added, name, isOfStore: true)
        case .expired: add("expired", .expired, name, isOfStore: true, expired: version)
        case .evicted: add("evicted", .evicted, name, isOfStore: true)
        case .fieldsExpired: add("hexpired", .hash, name, isOfStore: true, expired: version)
        case .emptied: add("del", .generic, name, isOfStore: true, expired: version)
        }
    }

    /// Records the events of a command's answered requests; `events` overrides them if the command has its own.
    package func note(_ requests: [CacheRequest], _ answers: [CacheAnswer], as events: CommandEvents? = nil) {
        var changes: [(update: EntryUpdate, result: UpdateResult)] = []
        for (request, answer) in zip(requests, answers) {
            switch (request, answer) {
            case (.read(let name, _, _), .missing): add("keymiss", .missed, name.span)
            case (.update(let update, _), .updated(let result)): changes.append((update, result))
            case (.transaction(let transaction, _), .decided(let answers?)):
                for case (.update(let update), .updated(let result)) in zip(transaction.steps, answers) {
                    changes.append((update, result))
                }
            case (.read, _), (.boundedRead, _), (.orderedRead, _), (.update, _), (.transaction, _): break
            }
        }
        changes.removeAll { $0.update.isRead }
        switch events {
        case .recorded(let recorded):
            // A key that was made and deleted again is committed as a deletion that finds nothing.
            let committed = Set(
                changes.filter { $0.result.isApplied || $0.update.condition == .ifPresent }.map(\.update.key))
            for event in recorded where committed.contains(event.name) { add(event) }
        case .named(let names): note(changes, as: names)
        case nil: note(changes, as: nil)
        }
    }

    private func note(_ changes: [(update: EntryUpdate, result: UpdateResult)], as names: KeyEventNames?) {
        for (update, result) in changes {
            guard let version = result.version else { continue }
            for event in KeyEvent.all(of: update, result, at: version.timestamp.wall, as: names) {
                add(event)
            }
        }
    }

    private func add(_ event: KeyEvent) { add(event.word, event.kind, event.name.span) }

    private func add(
        _ word: String, _ kind: KeyEventSelection, _ name: Span<UInt8>, isOfStore: Bool = false,
        expired: Version? = nil
    ) {
        guard selection.contains(kind) else { return }
        let event = Event(word: word, name: [UInt8](copying: name), isOfStore: isOfStore, expired: expired)
        let wake: (@Sendable () -> Void)? = state.withLock { state in
            guard state.byteCount < Self.maximumByteCount || !isOfStore else {
                state.droppedCount += 1
                return nil
            }
            state.byteCount += event.name.count + 2 * MemoryLayout<Event>.stride
            state.events.append(event)
            return state.events.count == 1 && isOfStore ? state.wake : nil
        }
        wake?()
    }

    private func messages(of event: Event) -> [ChannelMessage] {
        let space = KeySpace(of: event.name.span)
        let (key, word) = (KeySpace.key(named: event.name), Array(event.word.utf8))
        let identity = event.expired.map { version in
            ChangeWatch.hash(of: event.name.span)
                ^ StableHash.mix(version.timestamp.packed &+ UInt64(version.origin.rawValue) << 32)
        }
        let byKey = ChannelMessage(
            channel: "__keyspace@\(space.number)__:".utf8 + key, content: word, identity: identity)
        let byEvent = ChannelMessage(
            channel: "__keyevent@\(space.number)__:".utf8 + word, content: key, identity: identity.map { ~$0 }
        )
        return (selection.contains(.byKey) ? [byKey] : []) + (selection.contains(.byEvent) ? [byEvent] : [])
    }
}
