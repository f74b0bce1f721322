import GridDocument

/// How a setting is written.
enum SettingForm {
    case scalar
    /// `true` or `false`; the flag needs no value.
    case boolean
    /// A list, or comma-separated values.
    case list
}

/// What the values of a setting are, and how they are read and written.
struct SettingKind<Value>: Sendable {
    let form: SettingForm
    /// What the help writes for a value.
    let placeholder: String
    /// What is permitted, as it follows the word "expected".
    let expectation: String
    private let parse: @Sendable (DocumentNode) throws(RefusedInput) -> Value
    private let format: @Sendable (Value) -> String

    /// Parses `input`.
    func value(of input: DocumentNode) throws(RefusedInput) -> Value { try parse(input) }

    /// Formats `value` as a flag would take it.
    func text(of value: Value) -> String { format(value) }
}

extension SettingKind {
    /// A kind of single values.
    ///
    /// `kind` is an autoclosure because the table of settings is shared by threads and `ScalarKind` is not `Sendable`.
    init(
        _ placeholder: String, _ kind: @autoclosure @escaping @Sendable () -> ScalarKind<Value>,
        form: SettingForm = .scalar, format: @escaping @Sendable (Value) -> String
    ) {
        precondition(form != .list, "a scalar is no list")
        self.init(form: form, placeholder: placeholder, expectation: kind().expected) {
            input throws(RefusedInput) in
            try kind().parse(input).accepted(at: input.position)
        } format: {
            format($0)
        }
    }

    /// A kind of lists with up to `maximumCount` elements of one kind.
    init<Element>(
        listOf placeholder: String, _ kind: @autoclosure @escaping @Sendable () -> ScalarKind<Element>,
        maximumCount: Int, format: @escaping @Sendable (Element) -> String
    ) where Value == [Element] {
        let expectation = "a list of up to \(maximumCount) items, each \(kind().expected)"
        self.init(form: .list, placeholder: "\(placeholder),...", expectation: expectation) {
            input throws(RefusedInput) in
            guard let items = input.items, items.count <= maximumCount else {
                let found = input.items.map { "\($0.count)" } ?? input.spelling
                throw RefusedInput(
                    problem: ScalarProblem(expected: expectation, found: found), position: input.position)
            }
            return try items.map { item throws(RefusedInput) in
                try kind().parse(item: item).accepted(at: item.position)
            }
        } format: {
            $0.map(format).joined(separator: ",")
        }
    }
}

extension Result where Failure == ScalarProblem {
    /// The value, or the problem together with its place.
    fileprivate func accepted(at position: DocumentPosition) throws(RefusedInput) -> Success {
        switch self {
        case .success(let value): return value
        case .failure(let problem): throw RefusedInput(problem: problem, position: position)
        }
    }
}
