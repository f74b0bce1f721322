/// What `CONFIG GET` tells under one name of Redis, and what `CONFIG SET` does with it.
struct ServerSetting {
    /// Why a value is not taken, in the words of Redis.
    struct Refusal: Error {
        let reason: String
    }

    let name: String
    let value: String
    /// Checks another value, and returns what makes it hold.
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
