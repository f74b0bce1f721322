import GridCollections
import GridWire

extension WireWriter {
    /// Writes a number as text.
    mutating func write(_ number: DecimalNumber) { writeText(number.description) }
}

extension WireReader {
    @_lifetime(self: copy self)
    mutating func readDecimalNumber() throws(WireError) -> DecimalNumber {
        let text = try readCountedBytes("decimal number", maximum: DecimalNumber.maximumTextByteCount)
        guard let number = DecimalNumber(text) else { throw .invalidText(field: "decimal number") }
        return number
    }
}
