extension Array where Element == UInt8 {
    /// Copies the bytes of `span`.
    package init(copying span: Span<UInt8>) {
        // The buffer is valid during this call, and the initialiser copies it.
        self = unsafe span.withUnsafeBufferPointer { buffer in unsafe [UInt8](buffer) }
    }

    /// Copies the bytes of `span` to the end.
    package mutating func append(copying span: Span<UInt8>) {
        unsafe span.withUnsafeBufferPointer { buffer in
            // The buffer is valid during this call, and appending copies it.
            unsafe append(contentsOf: buffer)
        }
    }

    /// Puts `bytes` over these from `offset` on; zeros fill a gap.
    package mutating func splice(_ bytes: Span<UInt8>, at offset: Int) {
        if count < offset { append(contentsOf: repeatElement(0, count: offset - count)) }
        let range = offset..<Swift.min(count, offset + bytes.count)
        // The buffer is valid during this call, and is copied.
        unsafe bytes.withUnsafeBufferPointer { unsafe replaceSubrange(range, with: $0) }
    }
}

/// Whether two spans hold the same bytes.
///
/// - Complexity: O(n).
package func hasEqualBytes(_ left: Span<UInt8>, _ right: Span<UInt8>) -> Bool {
    guard left.count == right.count else { return false }
    var index = 0
    while index &+ 8 <= left.count {
        // Eight bytes are left in both.
        let leftWord = unsafe left.bytes.unsafeLoadUnaligned(fromByteOffset: index, as: UInt64.self)
        let rightWord = unsafe right.bytes.unsafeLoadUnaligned(fromByteOffset: index, as: UInt64.self)
        guard leftWord == rightWord else { return false }
        index &+= 8
    }
    while index < left.count {
        guard left[index] == right[index] else { return false }
        index += 1
    }
    return true
}
