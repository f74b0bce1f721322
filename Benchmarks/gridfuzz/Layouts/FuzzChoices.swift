/// Reads an input of the fuzzer as a series of choices; past its end, every choice is the first.
struct FuzzChoices {
    private var bytes: ArraySlice<UInt8>

    init(_ bytes: [UInt8]) { self.bytes = bytes[...] }

    var isAtEnd: Bool { bytes.isEmpty }

    mutating func byte() -> UInt8 { bytes.popFirst() ?? 0 }

    /// - Precondition: `count` is at most 256.
    mutating func number(below count: Int) -> Int { Int(byte()) % count }

    mutating func one<Option>(of options: [Option]) -> Option { options[number(below: options.count)] }

    /// A number near one of the `thresholds`, in steps of one byte or of a 256th.
    mutating func byteCount(near thresholds: [Int]) -> Int {
        let threshold = one(of: thresholds)
        let step = number(below: 2) == 0 ? 1 : max(1, threshold / 256)
        return max(0, threshold + Int(Int8(bitPattern: byte())) * step)
    }
}
