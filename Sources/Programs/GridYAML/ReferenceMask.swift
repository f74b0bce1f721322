/// Hides the punctuation of `${NAME:-default}` from the parser, which would take it for structure in `[${A}, ${B}]`.
///
/// Each such character is replaced by one Unicode noncharacter, so all positions stay right.
struct ReferenceMask {
    /// The text with its references masked.
    let bytes: ArraySlice<UInt8>
    private let isActive: Bool

    private static let punctuation = Array("{}[],".utf8)
    /// A reference with one of these may span several values, and is left alone.
    private static let boundaries = Array("}{\"'\\#\r\n".utf8)
    /// The masks are U+FDD0 and its successors: these two bytes, and a third from 0x90.
    private static let maskPrefix: [UInt8] = [0xEF, 0xB7]
    private static let firstMask: UInt32 = 0xFDD0

    init(_ text: ArraySlice<UInt8>) {
        let hasMaskCharacter = text.indices.contains {
            text[$0] == Self.maskPrefix[0] && text[$0...].starts(with: Self.maskPrefix)
                && (0x90..<0x90 + Self.punctuation.count).contains(Int(text[$0...].dropFirst(2).first ?? 0))
        }
        var masked: [UInt8] = []
        var rest = text
        while !hasMaskCharacter, let opening = rest.firstRange(of: "${".utf8) {
            let start = opening.lowerBound + 1
            let end = rest[opening.upperBound...].firstIndex(where: Self.boundaries.contains)
            masked += rest[..<start]
            guard let end, rest[end] == UInt8(ascii: "}") else {
                rest = rest[start...]
                continue
            }
            masked += rest[start...end].flatMap { Self.punctuation.firstIndex(of: $0).map(Self.mask) ?? [$0] }
            rest = rest[(end + 1)...]
        }
        isActive = !masked.isEmpty
        bytes = (masked + rest)[...]
    }

    /// Restores the original characters in `text`, a scalar of the masked document.
    func unmasking(_ text: String) -> String {
        guard isActive else { return text }
        let scalars = text.unicodeScalars.map { scalar in
            let index = Int(scalar.value) - Int(Self.firstMask)
            return Self.punctuation.indices.contains(index) ? Unicode.Scalar(Self.punctuation[index]) : scalar
        }
        return String(String.UnicodeScalarView(scalars))
    }

    private static func mask(_ index: Int) -> [UInt8] { maskPrefix + [0x90 + UInt8(index)] }
}
