/// The value of an account: an integer whose last six digits name the call that stored it, and which increments leave alone.
struct Balance: Hashable {
    static let unit = 1_000_000

    var amount = 0
    /// 0 when no call has stored the account.
    var writer = 0

    var bytes: [UInt8] { Array("\(amount * Self.unit + writer)".utf8) }
}

extension Balance {
    init(number: Int) {
        let writer = (number % Self.unit + Self.unit) % Self.unit
        self.init(amount: (number - writer) / Self.unit, writer: writer)
    }

    /// What is no integer gets a writer that does not exist.
    init(bytes: [UInt8]) {
        self.init(number: Int(String(decoding: bytes, as: UTF8.self)) ?? Self.unit - 1)
    }
}
