private import CGridCRC64

/// The checksum at the end of a file or a payload.
struct CRC64 {
    private(set) var value: UInt64 = 0

    /// Adds the first `count` of `bytes`.
    mutating func combine(_ bytes: [UInt8], count: Int) {
        precondition((0...bytes.count).contains(count), "\(count) of \(bytes.count) bytes")
        // Safe because `grid_crc64` does not keep the pointer, and the array has at least `count` bytes.
        value = unsafe grid_crc64(value, bytes, count)
    }
}
