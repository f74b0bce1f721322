import GridRDB

/// One key of a replay as it is kept on disk.
///
/// The bytes are a kind, the expiry and the items of the value. They never leave the process that wrote them.
struct ReplayedRecord {
    enum Outcome {
        case known(RDBContent)
        /// Why the value cannot be computed.
        case unknown(String)
    }

    private enum Kind: UInt8 {
        case string, list, set, sortedSet, hash, oversized, unsupported, unknown
    }

    let outcome: Outcome
    /// In milliseconds since 1970.
    let expiry: UInt64?

    var bytes: [UInt8] {
        var output = RecordBytes()
        func begin(_ kind: Kind, _ items: [[UInt8]] = []) {
            output.append(UInt64(kind.rawValue))
            output.append(expiry: expiry)
            for item in items { output.append(item) }
        }
        switch outcome {
        case .known(.value(.string(let string))): begin(.string, [string])
        case .known(.value(.list(let items))): begin(.list, items)
        case .known(.value(.set(let items))): begin(.set, items)
        case .known(.value(.sortedSet(let members))):
            begin(.sortedSet)
            for scored in members {
                output.append(scored.member)
                output.append(scored.score.bitPattern)
            }
        case .known(.value(.hash(let fields))):
            begin(.hash)
            for field in fields {
                output.append(field.name)
                output.append(field.value)
                output.append(expiry: field.expiry)
            }
        case .known(.oversized): begin(.oversized)
        case .known(.unsupported(let type)): begin(.unsupported, [Array(type.utf8)])
        case .unknown(let cause): begin(.unknown, [Array(cause.utf8)])
        }
        return Array(output.rest)
    }
}

extension ReplayedRecord {
    /// - Precondition: these are the ``bytes`` of a record.
    init(_ bytes: [UInt8]) {
        var input = RecordBytes(rest: bytes[...])
        guard let kind = Kind(rawValue: UInt8(input.number())) else {
            preconditionFailure("a record has no kind")
        }
        expiry = input.expiry()
        outcome =
            switch kind {
            case .string: .known(.value(.string(input.item())))
            case .list: .known(.value(.list(input.all { $0.item() })))
            case .set: .known(.value(.set(input.all { $0.item() })))
            case .sortedSet:
                .known(
                    .value(
                        .sortedSet(
                            input.all {
                                RedisValue.ScoredMember(
                                    member: $0.item(), score: Double(bitPattern: $0.number()))
                            })))
            case .hash:
                .known(
                    .value(
                        .hash(
                            input.all {
                                RedisValue.Field(name: $0.item(), value: $0.item(), expiry: $0.expiry())
                            })))
            case .oversized: .known(.oversized)
            case .unsupported: .known(.unsupported(String(decoding: input.item(), as: UTF8.self)))
            case .unknown: .unknown(String(decoding: input.item(), as: UTF8.self))
            }
    }
}

/// Numbers in groups of seven bits, and strings behind their lengths.
private struct RecordBytes {
    var rest: ArraySlice<UInt8> = []

    mutating func append(_ number: UInt64) {
        var number = number
        while number >= 0x80 {
            rest.append(UInt8(number & 0x7F) | 0x80)
            number >>= 7
        }
        rest.append(UInt8(number))
    }

    mutating func append(_ item: [UInt8]) {
        append(UInt64(item.count))
        rest += item
    }

    mutating func append(expiry: UInt64?) { append(expiry.map { max(1, $0) } ?? 0) }

    mutating func number() -> UInt64 {
        var (number, shift) = (UInt64(0), UInt64(0))
        while let byte = rest.popFirst() {
            (number, shift) = (number | UInt64(byte & 0x7F) << shift, shift + 7)
            if byte < 0x80 { break }
        }
        return number
    }

    mutating func item() -> [UInt8] {
        let count = Int(number())
        defer { rest = rest.dropFirst(count) }
        return Array(rest.prefix(count))
    }

    mutating func expiry() -> UInt64? {
        let number = number()
        return number == 0 ? nil : number
    }

    mutating func all<Element>(_ next: (inout RecordBytes) -> Element) -> [Element] {
        var elements: [Element] = []
        while !rest.isEmpty { elements.append(next(&self)) }
        return elements
    }
}
