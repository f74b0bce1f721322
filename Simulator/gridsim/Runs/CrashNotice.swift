#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Names the runs that are under way when the program traps, so that their seeds are not lost.
///
/// A handler of signals may do next to nothing. So the line of each run is written down before it begins, and the handler only prints
/// what it finds.
///
/// Memory safety: everything is allocated once and never freed. Each place holds a text that ends with a zero, and never more bytes than
/// it has. Only the handler reads a place that somebody else may be writing to, and then the program is about to end.
struct CrashNotice {
    private static let placeCount = 256
    private static let placeByteCount = 1_024
    private static let signals = [SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV]

    // The handler can reach nothing but globals, and only the program's main task writes them.
    private nonisolated(unsafe) static let places = {
        let places = UnsafeMutablePointer<CChar>.allocate(capacity: placeCount * placeByteCount)
        unsafe places.initialize(repeating: 0, count: placeCount * placeByteCount)
        return unsafe places
    }()
    // What the signals did before, such as telling how the program came there.
    private nonisolated(unsafe) static let formerActions = UnsafeMutablePointer<sigaction>.allocate(
        capacity: signals.count)

    /// Which of the texts this is about.
    private let place: Int

    /// Makes notices for so many runs at a time, and has them printed when the program traps.
    static func prepared(count: Int) -> [CrashNotice] {
        precondition(count <= placeCount, "there is no room for \(count) runs at a time")
        unsafe places[0] = 0
        for (index, number) in signals.enumerated() {
            var action = sigaction()
            #if canImport(Glibc)
                unsafe action.__sigaction_handler.sa_handler = { CrashNotice.tell($0) }
            #else
                unsafe action.__sigaction_u.__sa_handler = { CrashNotice.tell($0) }
            #endif
            unsafe sigaction(number, &action, formerActions + index)
        }
        return (0..<count).map { CrashNotice(place: $0) }
    }

    /// Remembers what is under way now.
    func note(_ text: String) {
        let start = unsafe Self.places + place * Self.placeByteCount
        let bytes = text.utf8.prefix(Self.placeByteCount - 2)
        for (index, byte) in bytes.enumerated() { unsafe start[index] = CChar(bitPattern: byte) }
        unsafe start[bytes.count] = CChar(bitPattern: UInt8(ascii: "\n"))
        unsafe start[bytes.count + 1] = 0
    }

    /// Forgets what was under way.
    func clear() { unsafe Self.places[place * Self.placeByteCount] = 0 }

    private static func tell(_ number: Int32) {
        for place in 0..<placeCount {
            let text = unsafe places + place * placeByteCount
            let count = unsafe strlen(text)
            if count > 0 { _ = unsafe write(STDERR_FILENO, text, count) }
        }
        for (index, other) in signals.enumerated() { unsafe sigaction(other, formerActions + index, nil) }
        raise(number)
    }
}
