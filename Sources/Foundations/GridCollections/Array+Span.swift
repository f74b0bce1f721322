extension Array where Element == UInt8 {
    /// Copies the bytes of `span`.
    package init(copying span: Span<UInt8>) {
        // Safe because the initialiser copies the bytes and does not keep the pointer.
        self = unsafe span.withUnsafeBufferPointer { buffer in unsafe [UInt8](buffer) }
    }

    /// Copies the bytes of `span` to the end.
    package mutating func append(copying span: Span<UInt8>) {
        unsafe span.withUnsafeBufferPointer { buffer in
            // Safe because `append` copies the bytes and does not keep the pointer.
            unsafe append(contentsOf: buffer)
        }
    }

    /// Overwrites the array with `bytes` from `offset` on, extending it if necessary; zeros fill any gap before `offset`.
    package mutating func splice(_ bytes: Span<UInt8>, at offset: Int) {
        if count < offset { append(contentsOf: repeatElement(0, count: offset - count)) }
        let range = offset..<Swift.min(count, offset + bytes.count)
        // Safe because `replaceSubrange` copies the bytes and does not keep the pointer.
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
        // Safe because both spans have at least eight bytes left at `index`.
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
