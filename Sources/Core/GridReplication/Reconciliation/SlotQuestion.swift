package import GridIdentity
package import GridStore
package import GridVersioning

/// What one owner asks another about a slot.
package enum SlotQuestion: Hashable, Sendable {
    /// Do you hold the same? The digest covers all versions, whenever they end.
    case digest(KeySlot, UInt64)
    /// Give me these coded symbols of your versions.
    case symbols(KeySlot, from: Int, count: Int)
    /// Which versions of these keys do you hold?
    case keys(KeySlot, [[UInt8]])
    /// Give me the page of your keys that begins here.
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
    /// It holds just these: cheaper than symbols when there are few.
    case versions([KeyVersion], evictedStamp: UInt64)
    /// The symbols that were asked for.
    case symbols([CodedSymbol], evictedStamp: UInt64)
    /// It holds more than it can list.
    case tooMany
    /// What it holds of each key that was named.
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
