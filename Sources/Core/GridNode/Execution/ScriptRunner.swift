package import GridDeterminism
package import GridReplication

/// Runs the script of a ``GridReplication/SlotTransaction`` for the primary of its keys; only a sidecar has an interpreter.
package struct ScriptRunner: Sendable {
    package struct Input {
        package let keys: [[UInt8]]
        /// The entries of the keys; a large collection or a long string comes as an outline, without its contents.
        package let entries: [CacheAnswer]
        package let wall: WallTime
        /// Whether removing a member that is not there leaves a record.
        package let mayDiverge: Bool
    }

    package struct Change: Sendable {
        /// Where its key is in the input.
        package let index: Int
        package let update: EntryUpdate

        package init(index: Int, update: EntryUpdate) { (self.index, self.update) = (index, update) }
    }

    package struct Output: Sendable {
        /// What the changes depend on, beside their own conditions.
        let requirements: [SlotTransaction.Requirement]
        let changes: [Change]
        /// The script's reply, encoded for the entry node.
        let result: [UInt8]

        package init(
            requiring requirements: [SlotTransaction.Requirement] = [],
            changes: [Change] = [], result: [UInt8]
        ) {
            self.requirements = requirements
            self.changes = changes
            self.result = result
        }
    }

    /// Carries out a step that reads a collection or parts of a string under one of the keys; `nil` when that is gone.
    package typealias Reader = (SlotTransaction.Step) -> CacheAnswer?

    /// Runs the script; returns `nil` when it has to run at the entry node.
    ///
    /// It is called under the shard lock of the keys, so it must reach the store only through the reader.
    let run: @Sendable (_ script: Span<UInt8>, Input, Reader) -> Output?

    package init(_ run: @escaping @Sendable (Span<UInt8>, Input, Reader) -> Output?) {
        self.run = run
    }
}
