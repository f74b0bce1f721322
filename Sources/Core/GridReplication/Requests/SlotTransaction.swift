package import GridDeterminism
package import GridIdentity
package import GridStore
package import GridVersioning

/// Reads and changes of keys that one owner carries out together.
///
/// No other change that this owner decides or receives comes in between. The other owners get the results like those of
/// single changes, one after the other. Keys of several slots may be in it when one node is the primary of all; unless
/// the transaction ``isJoint``, that must be the node that is asked.
package struct SlotTransaction: Hashable, Sendable {
    /// The limit on steps, and on requirements; it bounds how long a transaction holds up other requests.
    package static let maximumStepCount = 16_384

    /// The limit on the bytes of values in an answer that does not have to fit into a message.
    package static let maximumAnswerByteCount = 512 << 20

    /// A condition on one key that must hold before any step is carried out.
    package struct Requirement: Hashable, Sendable {
        package var key: [UInt8]
        /// The version of the live entry; `nil` when there must not be one.
        package var version: Version?
        /// For an absent key, the stamp that the primary gave its absence; the key must have stayed absent since.
        package var absentSince: HybridTimestamp?
        /// For a watched hash, when its next field expires; that changes the hash, but not its version.
        package var deadline: WallTime?

        package init(
            key: [UInt8], version: Version?, absentSince: HybridTimestamp? = nil, deadline: WallTime? = nil
        ) {
            self.key = key
            self.version = version
            self.absentSince = absentSince
            self.deadline = deadline
        }
    }

    /// How much of a string a step reads; an answer without the whole value has a ``FoundEntry/wholeByteCount``.
    package enum Extent: Hashable, Sendable {
        case whole
        /// The whole value, or none of it if it is longer than ``GridStore/CollectionExtent/briefByteCount`` and has no label.
        case brief
        /// These parts, one after the other.
        case parts([ValuePart])

        /// How many bytes of a string of that length it covers.
        package func byteCount(of wholeByteCount: Int) -> Int {
            switch self {
            case .whole: wholeByteCount
            case .brief: wholeByteCount > CollectionExtent.briefByteCount ? 0 : wholeByteCount
            case .parts(let parts): parts.reduce(0) { $0 + $1.range(inByteCount: wholeByteCount).count }
            }
        }
    }

    package enum Step: Hashable, Sendable {
        /// Answered by ``CacheAnswer/found(_:)`` or ``CacheAnswer/missing``.
        case read(key: [UInt8], extent: Extent = .whole)
        /// Answered by ``CacheAnswer/updated(_:)``.
        case update(EntryUpdate)

        package var key: [UInt8] {
            switch self {
            case .read(let key, _): key
            case .update(let update): update.key
            }
        }

        package var isUpdate: Bool { if case .update(let update) = self { !update.isRead } else { false } }

        package var extent: Extent { if case .read(_, let extent) = self { extent } else { .whole } }

        /// Whether it may make the owners hold more.
        package var mayGrow: Bool {
            guard case .update(let update) = self else { return false }
            return switch update.value {
            case .keep, .delete: false
            case .edit(.operate(let bytes, _)): CollectionOperation.mayAdd(bytes.span)
            case .edit(.editBits(let bytes)): BitEdit(operand: bytes.span)?.writtenEnd ?? 0 > 0
            case .store, .edit(.append), .edit(.overwrite), .edit(.add), .edit(.addDecimal): true
            }
        }

        /// Whether the answer, or what is to be done, depends on the value itself.
        package var readsValue: Bool {
            switch self {
            case .read: true
            case .update(let update): update.rule.readsValue
            }
        }

        /// Whether the answer may contain a value.
        package var tellsValue: Bool {
            switch self {
            case .read: true
            case .update(let update): update.reportsPrevious || update.isRead
            }
        }

        /// A step that changes nothing, and returns the same values; `nil` if this one returns none.
        var preview: Step? { !tellsValue ? nil : isUpdate ? .read(key: key) : self }

        /// How far into the value it writes, beyond the bytes that it brings along.
        package var offset: Int {
            guard case .update(let update) = self, update.rule.mayLeaveGap else { return 0 }
            let operand = update.operand
            return update.rule.offset(with: operand.span)
        }

        /// How many bytes of keys and values the step brings along.
        package var byteCount: Int {
            guard case .update(let update) = self else { return key.count }
            return switch update.value {
            case .store(let value): key.count + value.count
            case .edit(.append(let bytes)), .edit(.overwrite(let bytes, _)), .edit(.editBits(let bytes)),
                .edit(.operate(let bytes, _)):
                key.count + bytes.count
            case .keep, .delete, .edit(.add), .edit(.addDecimal): key.count
            }
        }
    }

    /// What a transaction does with key locks, as a part of a ``CrossSlotTransaction``.
    package struct Locking: Hashable, Sendable {
        /// The numbers are part of the protocol.
        package enum Act: UInt8, Hashable, Sendable {
            /// Lock the keys if the requirements hold; the steps only name keys.
            case attempt = 0
            /// The same, waiting for keys that are locked.
            case wait = 1
            /// Carry out the steps, and keep the locks.
            case use = 2
            /// Carry out the steps and release the keys; the requirements are checked only if the holder lacks a lock.
            ///
            /// That is so if one of the ``Locking/keys`` is not locked by the holder. A commit names the empty key to have them
            /// checked in any case.
            case commit = 3
            /// The steps only name keys.
            case release = 4
            /// Tell whether the requirements hold once no key is locked; the steps only name keys.
            case check = 5
            /// Like ``attempt``, and carry out the steps, which only read; a primary without room for any write refuses.
            case take = 6

            /// Whether it locks keys.
            package var takesLocks: Bool { self == .attempt || self == .wait || self == .take }
        }

        package let holder: UInt64
        /// What a commit releases; when locks are taken, a key that the commit may grow, so that a full primary refuses in time.
        package let keys: [[UInt8]]
        /// What will be read under the locks; if that is large, the primary postpones an attempt instead of taking them.
        package let previews: [Step]
        package let act: Act
        /// How long the locks last, if the act takes any.
        package let span: LockSpan

        package init(
            _ act: Act, holder: UInt64, keys: [[UInt8]] = [], previews: [Step] = [], span: LockSpan = .usual
        ) {
            self.span = act.takesLocks ? span : .usual
            self.previews = previews
            self.act = act
            self.holder = holder
            self.keys = keys
        }

        /// Whether the steps are carried out.
        package var takesSteps: Bool { isOfHolder || act == .take }

        /// Whether the steps rely on locks that were taken earlier.
        package var isOfHolder: Bool { act == .use || act == .commit }

        package var releasesKeys: Bool { act == .commit || act == .release }

        /// Whether the primary may still decline, because no other primary changes anything; such a commit names the empty key
        /// last.
        package var mayDecline: Bool { act == .use || act == .commit && keys.last?.isEmpty == true }
    }

    /// The answer to an attempt to lock keys that another transaction has, and to reads whose locks have ended.
    ///
    /// A primary also gives it for any request that has waited for a long lock, and the entry node then sends that again.
    package static var busyAnswer: CacheAnswer { .failed(.overloaded(pending: 1, maximum: 0)) }

    /// See ``init(running:on:isReadOnly:)``.
    package let script: [UInt8]?
    package let requirements: [Requirement]
    package let steps: [Step]
    /// The keys in the order in which they are named; some may be there twice.
    package let keys: [[UInt8]]
    /// The slots of the keys in ascending order, each once.
    package let slots: [KeySlot]
    // The small fields come last, so that no padding makes every `CacheRequest` larger.
    package let locking: Locking?
    /// Whether it is a part of a ``CrossSlotTransaction`` that has several slots only to save requests.
    ///
    /// While those slots have one primary that answers, the part is sent to it. Otherwise a request that ``isRepeatedBySlot``
    /// fails as not ready, and any other is divided on its way.
    package let isJoint: Bool

    /// Makes a transaction.
    ///
    /// - Precondition: there is a step.
    package init(
        requiring requirements: [Requirement] = [], steps: [Step], locking: Locking? = nil,
        script: [UInt8]? = nil, isJoint: Bool = false
    ) {
        self.isJoint = isJoint
        self.script = script
        self.locking = locking
        precondition(!steps.isEmpty, "a transaction without steps")
        self.requirements = requirements
        self.steps = steps
        var keys: [[UInt8]] = []
        keys.reserveCapacity(requirements.count + steps.count)
        for index in requirements.indices { keys.append(requirements[index].key) }
        for index in steps.indices { keys.append(steps[index].key) }
        self.keys = keys
        slots = KeySlot.all(of: keys)
    }

    /// Has a sidecar run `script` on `keys`, which are distinct and in one slot.
    ///
    /// The steps only name the keys, and are answered with what the script has made of them. One more step, which reads the first
    /// key again, is answered with the script's result. A member that cannot run the script does nothing, and answers as if a
    /// requirement did not hold.
    package init(running script: [UInt8], on keys: [[UInt8]], isReadOnly: Bool) {
        let steps: [Step] = keys.map {
            isReadOnly ? .read(key: $0) : .update(EntryUpdate(key: $0, value: .keep))
        }
        self.init(steps: steps + [.read(key: keys[0])], script: script)
    }

    /// The key of the step at `index`.
    package func key(ofStep index: Int) -> [UInt8] { keys[requirements.count + index] }

    /// Whether the caller takes care of a joint request that cannot be sent; only it knows the order in which to wait for locks.
    package var isRepeatedBySlot: Bool { locking.map { $0.act.takesLocks || $0.act == .check } ?? true }

    /// The steps whose answers may be too large for the request to be carried out at once; a holder of locks cannot be postponed.
    package var postponableSteps: [Step] {
        guard let locking, locking.act != .take else { return steps }
        return locking.previews
    }

    /// Whether a step may change something.
    package var isUpdate: Bool { steps.contains(where: \.isUpdate) }

    /// How many bytes of keys and values there are.
    package var byteCount: Int {
        requirements.reduce(0) { $0 + $1.key.count } + steps.reduce(script?.count ?? 0) { $0 + $1.byteCount }
    }
}

extension KeySlot {
    /// The slots of these keys in ascending order, each once.
    package static func all(of keys: [[UInt8]]) -> [KeySlot] {
        guard keys.count > 1 else { return keys.map { KeySlot(of: $0.span) } }
        // Many keys are ordered by a bitmap, in linear time.
        guard keys.count < 64 else {
            var slots = SlotSet()
            for key in keys { slots.insert(KeySlot(of: key.span)) }
            return slots.sorted
        }
        let slots = keys.map { KeySlot(of: $0.span) }.sorted()
        return slots.indices.filter { $0 == 0 || slots[$0] != slots[$0 - 1] }.map { slots[$0] }
    }
}
