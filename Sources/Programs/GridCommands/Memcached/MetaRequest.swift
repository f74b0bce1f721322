import GridDeterminism
private import GridIdentity

/// A meta command: `name key [length] flag …`, where a flag is a letter that a token may follow.
struct MetaRequest: Sendable {
    private struct Flag: Hashable, Sendable {
        let letter: UInt8
        let token: [UInt8]
    }

    /// The key, decoded if it was sent in base 64.
    let key: [UInt8]
    /// The key as it was sent.
    private let sentKey: [UInt8]
    private let flags: [Flag]

    /// Reads the flags from the argument at `index` on.
    ///
    /// - Throws: an error when one of them is not among `known`, if those are given.
    init(_ request: RESPRequest, flagsFrom index: Int, to end: Int, known: String?) throws(CommandError) {
        sentKey = request.bytes(at: 1)
        flags = (min(index, end)..<end).map { index in
            let word = request.bytes(at: index)
            return Flag(letter: word[0], token: Array(word[1...]))
        }
        // `P` and `L` are for proxies.
        guard flags.allSatisfy({ known?.utf8.contains($0.letter) ?? true || "PL".utf8.contains($0.letter) })
        else {
            throw CommandError("CLIENT_ERROR invalid flag")
        }
        guard flags.contains(where: { $0.letter == UInt8(ascii: "b") }) else {
            key = sentKey
            return
        }
        guard let decoded = [UInt8](base64: sentKey) else {
            throw CommandError("CLIENT_ERROR error decoding key")
        }
        key = decoded
    }

    /// The name under which the item is kept.
    func name(for client: borrowing ClientState) -> [UInt8] { client.keySpace.name(of: key) }

    func has(_ letter: Unicode.Scalar) -> Bool { flags.contains { $0.letter == UInt8(ascii: letter) } }

    /// Whether both flags are there, in this order.
    func has(_ first: Unicode.Scalar, before second: Unicode.Scalar) -> Bool {
        flags.drop { $0.letter != UInt8(ascii: first) }.contains { $0.letter == UInt8(ascii: second) }
    }

    /// The text behind a flag; `nil` without the flag.
    func text(_ letter: Unicode.Scalar) -> String? {
        flags.first { $0.letter == UInt8(ascii: letter) }.map { String(decoding: $0.token, as: UTF8.self) }
    }

    /// The number behind a flag; `nil` without the flag.
    func number<Number: FixedWidthInteger>(_ letter: Unicode.Scalar) throws(CommandError) -> Number? {
        guard let text = text(letter) else { return nil }
        guard let number = Number(text) else {
            throw CommandError("CLIENT_ERROR bad token in command line format")
        }
        return number
    }

    /// Returns the reply flags that the client asked for, in the order in which it asked.
    func answers(about held: HeldItem?, orToken fallback: UInt64? = nil, at now: WallTime) -> String {
        let item = held?.item
        return flags.map { flag in
            let token = String(decoding: flag.token, as: UTF8.self)
            return switch flag.letter {
            case UInt8(ascii: "O"): " O\(token)"
            case UInt8(ascii: "k"):
                " k\(String(decoding: sentKey, as: UTF8.self))" + (has("b") ? " b" : "")
            case UInt8(ascii: "c"): (held?.token ?? fallback).map { " c\($0)" } ?? ""
            // Reads leave no trace in an entry, so every item counts as read, and as last used when it was written.
            case UInt8(ascii: "h"): held == nil ? "" : " h1"
            case UInt8(ascii: "l"): held.map { " l\($0.secondsSinceWrite(at: now))" } ?? ""
            case UInt8(ascii: "f"): item.map { " f\($0.flags)" } ?? ""
            case UInt8(ascii: "s"): item.map { " s\($0.data.count)" } ?? ""
            case UInt8(ascii: "t"): held.map { " t\($0.secondsToLive(at: now))" } ?? ""
            default: ""
            }
        }.joined()
    }
}

extension [UInt8] {
    /// Decodes text in base 64; `nil` when it is none.
    init?(base64 text: [UInt8]) {
        let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)
        let digits = text.prefix { $0 != UInt8(ascii: "=") }
        guard text.count % 4 == 0, text.count - digits.count <= 2 else { return nil }
        self = []
        var (bits, bitCount) = (0, 0)
        for digit in digits {
            guard let value = alphabet.firstIndex(of: digit) else { return nil }
            bits = bits << 6 | value
            bitCount += 6
            guard bitCount >= 8 else { continue }
            bitCount -= 8
            append(UInt8(truncatingIfNeeded: bits >> bitCount))
            bits &= 1 << bitCount - 1
        }
    }
}
