#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// Standard output or standard error.
package enum StandardStream: Int32, Sendable {
    case output = 1
    case error = 2

    /// Writes `text` unbuffered; a short text is not interleaved with the output of other threads.
    ///
    /// The call blocks while the reader is stalled. Text that cannot be written, for example because the reader has gone, is dropped.
    package func write(_ text: String) { _ = problem(writing: text) }

    /// Writes `text`, and returns the system's error message if that fails, for example on a full disk.
    package func problem(writing text: String) -> String? {
        let bytes = Array(text.utf8)
        var writtenCount = 0
        while writtenCount < bytes.count {
            let result = unsafe bytes.withUnsafeBytes { buffer in
                // Safe because the range lies within the buffer, which is not empty.
                let rest = unsafe UnsafeRawBufferPointer(rebasing: buffer[writtenCount...])
                return unsafe systemWrite(rawValue, rest)
            }
            guard result > 0 else {
                if result < 0, errno == EINTR || (errno == EAGAIN && waitForRoom()) { continue }
                // Safe because the result of `strerror` is copied at once.
                return unsafe String(cString: strerror(errno))
            }
            writtenCount += result
        }
        return nil
    }

    /// Waits until a stream that the parent process made non-blocking takes more; returns whether to try again.
    private func waitForRoom() -> Bool {
        var wish = pollfd(fd: rawValue, events: Int16(POLLOUT), revents: 0)
        // Safe because `poll` is given one entry, and does not keep the pointer.
        return unsafe poll(&wish, 1, -1) > 0 || errno == EINTR
    }
}

/// The system's `write`, under a name that a method called `write` does not hide.
private func systemWrite(_ descriptor: Int32, _ bytes: UnsafeRawBufferPointer) -> Int {
    // Safe because the buffer is passed with its own length.
    unsafe write(descriptor, bytes.baseAddress, bytes.count)
}
