/// A hash of everything that happened in a run, eight bytes a step.
///
/// Every event goes into it, with all the bytes that arrived, so it has to be quick. A step is a bijection of the
/// former state for each word: two runs that differ in one word never have the same digest right after it.
package struct RunDigest {
    package private(set) var value: UInt64 = 0x9E37_79B9_7F4A_7C15

    package init() {}

    package mutating func combine(_ word: UInt64) {
        let mixed = (value ^ word) &* 0xBF58_476D_1CE4_E5B9
        value = mixed ^ mixed >> 32
    }

    /// Combines the count of `bytes`, then the bytes.
    package mutating func combine(_ bytes: Span<UInt8>) {
        combine(UInt64(bytes.count))
        // The bytes are valid during the call, and a load ends before `count`.
        unsafe bytes.withUnsafeBytes { bytes in
            var offset = 0
            while offset + 8 <= bytes.count {
                let word = unsafe bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
                combine(UInt64(littleEndian: word))
                offset += 8
            }
            while offset < bytes.count {
                combine(unsafe UInt64(bytes[offset]))
                offset += 1
            }
        }
    }

    /// Combines the UTF-8 bytes of `text`.
    package mutating func combine(_ text: String) {
        for byte in text.utf8 { combine(UInt64(byte)) }
    }
}
