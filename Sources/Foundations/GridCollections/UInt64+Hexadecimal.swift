extension UInt64 {
    /// The number in 16 lowercase hexadecimal digits.
    package var paddedHexadecimal: String {
        let digits = String(self, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }
}
