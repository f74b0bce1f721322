package import GridIdentity
package import GridStore
package import GridVersioning

/// What one owner asks another about a slot.
package enum SlotQuestion: Hashable, Sendable {
    /// Asks whether the receiver has the same digest, which covers all versions regardless of their expiry.
    case digest(KeySlot, UInt64)
    /// Asks for a range of the coded symbols of the receiver's versions.
    case symbols(KeySlot, from: Int, count: Int)
    /// Asks which versions of these keys the receiver holds.
    case keys(KeySlot, [[UInt8]])
    /// Asks for the page of the receiver's keys that begins at this cursor.
    case page(KeySlot, from: ScanCursor)

    package var slot: KeySlot {
        switch self {
        case .digest(let slot, _), .symbols(let slot, _, _), .keys(let slot, _), .page(let slot, _): slot
        }
    }
}

/// What an owner answers to a ``SlotQuestion``.
package enum SlotAnswer: Hashable, Sendable {
    case same
    case different
    /// All versions that the owner holds, which are cheaper than symbols when there are few.
    case versions([KeyVersion], evictedStamp: UInt64)
    /// The symbols that were asked for.
    case symbols([CodedSymbol], evictedStamp: UInt64)
    /// The owner holds too many versions to list them.
    case tooMany
    /// The version that the owner holds of each key in the question.
    case keys([Version?], evictedStamp: UInt64)
    case page(VersionPage, evictedStamp: UInt64)
}

extension SlotAnswer {
    /// The answer of a node that holds `versions`; `nil` when there are too many.
    package init(
        holding versions: [KeyVersion]?, evictedStamp: UInt64, to symbols: Range<Int>
    ) {
        guard let versions else {
            self = .tooMany
            return
        }
        if versions.count * KeyVersion.wireByteCount <= symbols.count * CodedSymbol.wireByteCount {
            self = .versions(versions, evictedStamp: evictedStamp)
            return
        }
        var encoder = SymbolEncoder(versions)
        encoder.skip(symbols.lowerBound)
        self = .symbols(encoder.next(symbols.count), evictedStamp: evictedStamp)
    }
}
