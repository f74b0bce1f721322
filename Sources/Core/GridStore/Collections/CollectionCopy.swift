package import GridDeterminism

/// A collection outside of any store, on which operations are tried.
package struct CollectionCopy: Sendable {
    package let kind: CollectionKind
    /// The collection in the form in which a store would keep it; empty until a new one is first changed.
    private var stored: [UInt8] = []
    private var now = WallTime(milliseconds: 0)

    package init(_ kind: CollectionKind) { self.kind = kind }

    /// `nil` unless the bytes are the flat form of such a collection; operations skip the fields that have expired by `now`.
    package init?(_ kind: CollectionKind, flat bytes: [UInt8], at now: WallTime? = nil) {
        let stored: [UInt8]? = ByteView.lend(bytes.span) { view in
            guard let body = CollectionBody(kind, flat: view) else { return nil }
            return StoredCollection(body, hasJournal: false, limit: .max / 256).bytes
        }
        guard let stored else { return nil }
        self.kind = kind
        self.stored = stored
        if let now { self.now = now }
    }

    package var flatForm: [UInt8] {
        guard !stored.isEmpty else { return CollectionBody(kind, base: 0, floor: 0).flatForm }
        // Safe because the body is only read.
        return unsafe stored.withUnsafeBytes {
            unsafe CollectionBody.stored(kind, in: UnsafeMutableRawBufferPointer(mutating: $0)).flatForm
        }
    }

    /// Carries out an operation; its effects (see ``CollectionEditor``) are `nil` if nothing has changed, and empty unless it `notesEffects`.
    package mutating func carryOut(
        _ operand: [UInt8], limit: Int, resultLimit: Int? = nil, mayDiverge: Bool = false,
        notesEffects: Bool = false
    ) -> (
        result: CollectionResult, effects: [UInt8]?
    ) {
        let (kind, now) = (kind, now.milliseconds)
        var effects: [UInt8]?
        var flat: [UInt8]?
        var replacement: StoredCollection?
        func run(on body: consuming CollectionBody) -> CollectionResult {
            var editor = CollectionEditor(body, stamp: 1, notesEffects: notesEffects)
            let result = ByteView.lend(operand.span) { operand in
                guard
                    let run = OperationRun(
                        operand, limit: limit, resultLimit: resultLimit ?? limit, mayDiverge: mayDiverge,
                        at: now)
                else {
                    return CollectionResult(.unknownOperation)
                }
                return run.head.kind == kind ? run.carryOut(with: &editor) : CollectionResult(.wrongKind)
            }
            guard editor.hasChanged else { return result }
            effects = editor.effects ?? []
            editor.body.forgetRemovalsIfDue(upTo: .max)
            guard !editor.body.saveInPlace(hasJournal: false) else { return result }
            if editor.body.isStoredFlat {
                flat = editor.body.flatForm
            } else {
                replacement = StoredCollection(editor.body, hasJournal: false, limit: .max / 256)
            }
            return result
        }
        // Safe because nothing else uses the array while the collection is edited in it.
        let result =
            unsafe stored.isEmpty
            ? run(on: CollectionBody(kind, base: 0, floor: 0))
            : stored.withUnsafeMutableBytes { run(on: unsafe CollectionBody.stored(kind, in: $0)) }
        if let flat { stored = flat }
        // The body and the old bytes are freed before the new ones are copied.
        if let replacement = replacement.take() {
            stored = []
            stored = replacement.bytes
        }
        return (result, effects)
    }
}
