private import CZlib

/// A file or pipe that is read chunk by chunk, and decompressed if it is gzip.
///
/// This is the one file that touches zlib.
///
/// Memory safety: the handle lives as long as this object, and zlib gets the buffer with its length and does not keep it.
@safe package final class GzipInput {
    package struct Failure: Error, Hashable, Sendable {
        package let reason: String
    }

    private static let chunkByteCount = 256 << 10

    private let handle: gzFile
    /// Whether the gzip stream is truncated.
    package private(set) var isCut = false

    /// Takes over the descriptor, unless it returns `nil`.
    package init?(descriptor: Int32) {
        guard let handle = unsafe gzdopen(descriptor, "rb") else { return nil }
        unsafe self.handle = handle
        unsafe gzbuffer(handle, UInt32(Self.chunkByteCount))
    }

    deinit { unsafe gzclose_r(handle) }

    package var isCompressed: Bool { unsafe gzdirect(handle) == 0 }

    /// How many bytes of a regular file have been read, before decompression.
    package var offset: Int { Int(unsafe gzoffset(handle)) }

    /// Rewinds a regular file to its start.
    package func rewind() { unsafe gzrewind(handle) }

    /// The next bytes; none at the end.
    package func next() throws(Failure) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: Self.chunkByteCount)
        let count = unsafe gzread(handle, &bytes, UInt32(Self.chunkByteCount))
        var code = Z_OK
        let reason = unsafe gzerror(handle, &code).map { unsafe String(cString: $0) } ?? ""
        isCut = code == Z_BUF_ERROR
        guard count >= 0 || isCut else {
            throw Failure(reason: String(reason.split(separator: ": ").last ?? ""))
        }
        bytes.removeLast(bytes.count - Int(max(0, count)))
        return bytes
    }
}
