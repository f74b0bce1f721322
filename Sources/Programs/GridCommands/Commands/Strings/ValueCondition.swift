private import CXXHash
import GridCollections
import GridReplication

/// What `IFEQ`, `IFNE`, `IFDEQ` and `IFDNE` require of the present value of a key.
struct ValueCondition: Hashable, Sendable {
    private let operand: [UInt8]
    private let isOfDigest: Bool
    private let isEquality: Bool

    init(equalTo value: [UInt8]) { (operand, isOfDigest, isEquality) = (value, false, true) }

    /// Reads the keyword at `index` and the argument behind it; `nil` if that is no such keyword.
    init?(_ request: RESPRequest, at index: Int) {
        guard Self.isKeyword(in: request, at: index), index + 1 < request.count else { return nil }
        isOfDigest = request.isKeyword("IFDEQ", at: index) || request.isKeyword("IFDNE", at: index)
        isEquality = request.isKeyword("IFEQ", at: index) || request.isKeyword("IFDEQ", at: index)
        operand = request.bytes(at: index + 1)
    }

    static func isKeyword(in request: RESPRequest, at index: Int) -> Bool {
        request.isKeyword("IFEQ", at: index) || request.isKeyword("IFNE", at: index)
            || request.isKeyword("IFDEQ", at: index) || request.isKeyword("IFDNE", at: index)
    }

    /// `value` is `nil` for a missing key, which differs from everything.
    func holds(for value: [UInt8]?) throws(CommandError) -> Bool {
        guard let value else { return !isEquality }
        guard isOfDigest else { return (value == operand) == isEquality }
        guard operand.count == 16 else { throw CommandError("ERR must be exactly 16 hexadecimal characters") }
        return (Self.digest(of: value) == String(decoding: operand, as: UTF8.self).lowercased()) == isEquality
    }

    /// XXH3 in 16 hexadecimal digits, as in Redis; clients compute it too.
    static func digest(of value: [UInt8]) -> String {
        // Safe because the function reads only `value.count` bytes and does not keep the pointer.
        unsafe XXH3_64bits(value, value.count).paddedHexadecimal
    }
}
