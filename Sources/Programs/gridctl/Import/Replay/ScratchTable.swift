import GridCommandLine

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// A hash table with separate chaining in an unlinked temporary file, which disappears when the process exits.
///
/// The file begins with the offset of the newest record of each bucket, and is sparse there. A record is a ``Header``, a key and
/// room for a value. A value that outgrows its room moves to a new record with twice as much.
///
/// Memory safety: every buffer is passed with its length and used for one call only, and a header consists of integers only.
final class ScratchTable {
    struct Name: Hashable {
        /// Separates keys that are visited or forgotten together.
        let space: Int
        let key: [UInt8]
    }

    private struct Header: BitwiseCopyable {
        /// Offsets of the next older records; 0 for none.
        var nextInBucket = 0
        var nextInSpace = 0
        var hash = 0
        var space = 0
        var keyByteCount = 0
        var capacity = 0
        /// 0 once the key is removed or has moved.
        var valueByteCount = 0
    }

    private static let bucketCount = 1 << 24
    private static let offsetByteCount = MemoryLayout<Int>.size
    private static let headerByteCount = MemoryLayout<Header>.size

    private let folder: String
    private let descriptor: Int32
    private var end = bucketCount * offsetByteCount
    private var spaces: [Int: (newest: Int, keyCount: Int)] = [:]

    init() throws(CommandProblem) {
        // Default to `/var/tmp`, because the usual temporary folder is often in memory.
        let folder =
            unsafe getenv("TMPDIR").map { unsafe String(cString: $0) }.flatMap { $0.isEmpty ? nil : $0 }
            ?? "/var/tmp"
        var path = Array((folder + "/gridctl-XXXXXX").utf8CString)
        let descriptor = unsafe mkstemp(&path)
        guard descriptor >= 0, unsafe unlink(path) == 0 else { throw Self.problem(in: folder) }
        (self.folder, self.descriptor) = (folder, descriptor)
    }

    deinit { close(descriptor) }

    var count: Int { spaces.values.reduce(0) { $0 + $1.keyCount } }

    func value(under name: Name) throws(CommandProblem) -> [UInt8]? {
        guard let (offset, header) = try find(name).record, header.valueByteCount > 0 else { return nil }
        return try read(header.valueByteCount, at: offset + Self.headerByteCount + header.keyByteCount)
    }

    /// An empty value removes the key.
    func put(_ value: [UInt8], under name: Name) throws(CommandProblem) {
        let (newest, record) = try find(name)
        var space = spaces[name.space] ?? (newest: 0, keyCount: 0)
        defer { spaces[name.space] = space }
        space.keyCount += value.count.signum() - (record?.header.valueByteCount.signum() ?? 0)
        if let offset = record?.offset, var header = record?.header {
            let fits = value.count <= header.capacity
            header.valueByteCount = fits ? value.count : 0
            try write(Self.bytes(of: header) + name.key + (fits ? value : []), at: offset)
            if fits { return }
        }
        guard !value.isEmpty else { return }
        let header = Header(
            nextInBucket: newest, nextInSpace: space.newest, hash: name.hashValue, space: name.space,
            keyByteCount: name.key.count, capacity: value.count * (record == nil ? 1 : 2),
            valueByteCount: value.count)
        try write(Self.bytes(of: header) + name.key + value, at: end)
        try write(Self.bytes(of: end), at: Self.bucket(of: name))
        space.newest = end
        end += Self.headerByteCount + header.keyByteCount + header.capacity
    }

    /// - Precondition: the space is not used again.
    func forget(_ space: Int) { spaces[space] = nil }

    /// Visits each key with its value.
    func forEach(in space: Int, _ visit: ([UInt8], [UInt8]) throws(CommandProblem) -> Void)
        throws(CommandProblem)
    {
        var offset = spaces[space]?.newest ?? 0
        while offset != 0 {
            let header = try load(Header.self, at: offset)
            if header.valueByteCount > 0 {
                let bytes = try read(
                    header.keyByteCount + header.valueByteCount, at: offset + Self.headerByteCount)
                try visit(Array(bytes[..<header.keyByteCount]), Array(bytes[header.keyByteCount...]))
            }
            offset = header.nextInSpace
        }
    }

    /// The newest record of the bucket, and that of the name.
    private func find(_ name: Name) throws(CommandProblem) -> (
        newest: Int, record: (offset: Int, header: Header)?
    ) {
        let (newest, hash) = (try load(Int.self, at: Self.bucket(of: name)), name.hashValue)
        var offset = newest
        while offset != 0 {
            let header = try load(Header.self, at: offset)
            if header.hash == hash, header.space == name.space,
                try read(header.keyByteCount, at: offset + Self.headerByteCount) == name.key
            {
                return (newest, (offset, header))
            }
            offset = header.nextInBucket
        }
        return (newest, nil)
    }

    private static func bucket(of name: Name) -> Int {
        (name.hashValue & (bucketCount - 1)) * offsetByteCount
    }

    // MARK: The file

    private static func bytes(of value: some BitwiseCopyable) -> [UInt8] {
        unsafe withUnsafeBytes(of: value) { unsafe Array($0) }
    }

    private func load<Value: BitwiseCopyable>(_ type: Value.Type, at offset: Int) throws(CommandProblem)
        -> Value
    {
        let bytes = try read(MemoryLayout<Value>.size, at: offset)
        return unsafe bytes.withUnsafeBytes { unsafe $0.loadUnaligned(as: type) }
    }

    /// Zeros stand for what has not been written.
    private func read(_ count: Int, at offset: Int) throws(CommandProblem) -> [UInt8] {
        var (bytes, done) = ([UInt8](repeating: 0, count: count), 0)
        while done < count {
            let step = unsafe bytes[done...].withUnsafeMutableBytes {
                unsafe pread(descriptor, $0.baseAddress, $0.count, off_t(offset + done))
            }
            guard step >= 0 else { throw Self.problem(in: folder) }
            done = step == 0 ? count : done + step
        }
        return bytes
    }

    private func write(_ bytes: [UInt8], at offset: Int) throws(CommandProblem) {
        var done = 0
        while done < bytes.count {
            let step = unsafe bytes[done...].withUnsafeBytes {
                unsafe pwrite(descriptor, $0.baseAddress, $0.count, off_t(offset + done))
            }
            guard step > 0 else { throw Self.problem(in: folder) }
            done += step
        }
    }

    private static func problem(in folder: String) -> CommandProblem {
        let reason = unsafe String(cString: strerror(errno))
        return CommandProblem(
            message:
                "cannot use a temporary file in \(folder): \(reason); set TMPDIR to a folder with room for the keys"
        )
    }
}
