import GridCache
import GridDocument

extension GridCache.Ring {
    /// How much of the ring a member has.
    struct Share {
        var ownedSlotCount = 0
        /// The slots of which the member is the primary.
        var primarySlotCount = 0
    }

    /// The shares of the members, by their names.
    var shares: [String: Share] {
        sections.reduce(into: [:]) { shares, section in
            for (place, owner) in section.owners.enumerated() {
                shares[memberNames[owner], default: Share()].ownedSlotCount += section.slots.count
                if place == 0 {
                    shares[memberNames[owner], default: Share()].primarySlotCount += section.slots.count
                }
            }
        }
    }

    /// The response of `/v1/ring`: each section is its first slot, its last one, and its owners as positions in `members`.
    var document: DocumentValue {
        .map([
            .init("ring", .text(String(fingerprint, radix: 16))),
            .init("slots", .number(Self.slotCount)),
            .init("members", .list(memberNames.map(DocumentValue.text))),
            .init(
                "sections",
                .list(
                    sections.map { section in
                        .list([
                            .number(section.slots.lowerBound), .number(section.slots.upperBound),
                            .list(section.owners.map(DocumentValue.number)),
                        ])
                    })),
        ])
    }
}
