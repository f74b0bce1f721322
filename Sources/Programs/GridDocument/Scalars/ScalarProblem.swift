/// Why a text is not the value that was asked for.
package struct ScalarProblem: Error, Hashable, Sendable {
    /// The sentence for the user: "expected true or false, found 'maybe'".
    package let message: String
    /// How to correct it, when that is not obvious.
    package let advice: String?

    /// `expected` is such as "an integer from 1 to 7"; `found` is quoted when it is a string.
    package init(expected: String, found: String, advice: String? = nil) {
        message = "expected \(expected), found \(found)" + (advice.map { "; \($0)" } ?? "")
        self.advice = advice
    }

    /// A problem that arises before there is a value to compare with what is expected.
    init(message: String) {
        self.message = message
        advice = nil
    }
}

extension ScalarProblem: CustomStringConvertible {
    package var description: String { message }
}
