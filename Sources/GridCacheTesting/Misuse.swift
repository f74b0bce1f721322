/// Ends a test that misuses its cluster; unlike `precondition`, it says why in an optimised build too.
func require(
    _ condition: Bool, _ message: @autoclosure () -> String, file: StaticString = #file, line: UInt = #line
) {
    if !condition { fatalError(message(), file: file, line: line) }
}
