/// One Redis configuration parameter: its value for `CONFIG GET`, and how `CONFIG SET` changes it.
struct ServerSetting {
    /// Why a value is rejected, worded as Redis words it.
    struct Refusal: Error {
        let reason: String
    }

    let name: String
    let value: String
    /// Validates a new value, and returns a closure that applies it.
    var prepare: (String) throws(Refusal) -> () -> Void = { _ throws(Refusal) in
        throw Refusal(reason: "can't set immutable config")
    }
}

extension ServerSetting {
    /// A setting that takes what `parse` understands.
    init<Value>(
        name: String, value: String, parse: @escaping (String) -> Value?, otherwise reason: String,
        apply: @escaping (Value) -> Void
    ) {
        self.init(name: name, value: value) { text throws(Refusal) in
            guard let value = parse(text) else { throw Refusal(reason: reason) }
            return { apply(value) }
        }
    }

    /// A setting that takes a number.
    init(
        name: String, number: Int, in bounds: @autoclosure @escaping () -> ClosedRange<Int>,
        parse: @escaping (String) -> Int? = { Int($0) }, apply: @escaping (Int) -> Void
    ) {
        self.init(name: name, value: "\(number)") { text throws(Refusal) in
            guard let number = parse(text) else {
                throw Refusal(reason: "argument couldn't be parsed into an integer")
            }
            let bounds = bounds()
            guard bounds.contains(number) else {
                throw Refusal(
                    reason: "argument must be between \(bounds.lowerBound) and \(bounds.upperBound) inclusive"
                )
            }
            return { apply(number) }
        }
    }
}
