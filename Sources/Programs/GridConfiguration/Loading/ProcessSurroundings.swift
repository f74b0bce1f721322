private import GridDocument

// Memory safety: every pointer is used only during the call that hands it out, and every buffer is passed with its length. The
// import of Glibc is `@preconcurrency` because of `environ`, which this process never changes.
#if canImport(Glibc)
    @unsafe @preconcurrency private import Glibc
#else
    private import Darwin
#endif

// The operating system calls that supply the inputs of `ConfigurationLoader`.

/// Reads a regular file of at most ``DocumentLimits/fileSizeInBytes``.
package func readWholeFile(_ path: String) throws(FileProblem) -> [UInt8] {
    let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    guard descriptor >= 0 else { throw FileProblem(errorNumber: errno) }
    defer { close(descriptor) }
    var status = stat()
    guard unsafe fstat(descriptor, &status) == 0 else { throw FileProblem(errorNumber: errno) }
    guard status.st_mode & S_IFMT == S_IFREG else { throw .notRegular }

    let limit = DocumentLimits.fileSizeInBytes
    var bytes: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 65_536)
    while bytes.count <= limit {
        let count = unsafe chunk.withUnsafeMutableBytes { unsafe read(descriptor, $0.baseAddress, $0.count) }
        if count == 0 { return bytes }
        if count < 0 {
            guard errno == EINTR else { throw FileProblem(errorNumber: errno) }
            continue
        }
        bytes += chunk[..<count]
    }
    throw .tooLarge(maximumByteCount: limit)
}

/// The arguments of this process, without the name of the program.
///
/// Swift's runtime finds no arguments if a preloaded library, such as libfaketime, has set an environment variable before `main`.
package func processArguments() -> [String] {
    guard CommandLine.arguments.isEmpty, let line = try? readWholeFile("/proc/self/cmdline") else {
        return Array(CommandLine.arguments.dropFirst())
    }
    let words = line.split(separator: 0, omittingEmptySubsequences: false)
    return words.dropFirst().dropLast().map { String(decoding: $0, as: UTF8.self) }
}

/// The environment variables of this process; call it before there are threads that change them.
package func environmentVariables() -> [(String, String)] {
    var variables: [(String, String)] = []
    // Safe because `environ` is an array of C strings that ends with a null pointer.
    var next = unsafe environ
    while let entry = unsafe next.pointee {
        let text = unsafe String(cString: entry)
        if let equals = text.firstIndex(of: "=") {
            variables.append((String(text[..<equals]), String(text[text.index(after: equals)...])))
        }
        unsafe next += 1
    }
    return variables
}

/// The name of this machine up to the first dot; empty when it has none.
package func hostName() -> String {
    var name = [CChar](repeating: 0, count: 256)
    // Safe because `gethostname` is told the buffer's size; the last byte stays zero, so the name ends within the buffer.
    guard unsafe gethostname(&name, name.count - 1) == 0 else { return "" }
    let bytes = name.prefix { $0 != 0 && $0 != CChar(bitPattern: UInt8(ascii: ".")) }
    return String(decoding: bytes.map(UInt8.init(bitPattern:)), as: UTF8.self)
}

extension FileProblem {
    package init(errorNumber: Int32) {
        switch errorNumber {
        case ENOENT, ENOTDIR: self = .absent
        case EACCES, EPERM: self = .forbidden
        default: self = .failed(code: errorNumber)
        }
    }
}
