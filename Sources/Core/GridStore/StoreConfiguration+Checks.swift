/// The limits on what is written.
extension StoreConfiguration {
    @inline(__always)
    func check(key: Span<UInt8>, valueByteCount: Int) throws(StoreError) {
        guard key.count <= Self.maximumKeyByteCount else {
            throw .keyTooLong(
                byteCount: key.count, maximumByteCount: Self.maximumKeyByteCount)
        }
        guard valueByteCount <= maximumValueByteCount else {
            throw .valueTooLarge(
                byteCount: valueByteCount, maximumByteCount: maximumValueByteCount)
        }
    }

    func check(block: Span<UInt8>, claimedByteCount: Int) throws(StoreError) {
        try check(key: Span(), valueByteCount: claimedByteCount)
        let isSound = withExpandedLZ4(block, uncompressedByteCount: claimedByteCount) { $0 != nil }
        guard isSound else { throw .corruptCompression(claimedByteCount: claimedByteCount) }
    }
}
