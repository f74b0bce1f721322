/// Why a file or a payload cannot be read, and where.
package struct RDBProblem: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Cause: Hashable, Sendable {
        case notRDB
        /// The file is in this archive format.
        case compressed(String)
        case unknownVersion(Int)
        /// An unknown type or opcode, which cannot be skipped because its length is unknown.
        case unknownType(UInt8)
        /// The input ends, or a length reaches beyond its end.
        case truncated
        case wrongChecksum
        /// This part contradicts the format.
        case damaged(String)
    }

    package let cause: Cause
    /// In bytes from the start of the input.
    package let offset: Int
    /// The key whose value was being read.
    package var key: [UInt8]?

    init(_ cause: Cause, at offset: Int) {
        self.cause = cause
        self.offset = offset
    }

    package var description: String {
        switch cause {
        case .notRDB: "not an RDB file: it starts with neither REDIS nor VALKEY"
        case .compressed(let format): "not an RDB file: it is compressed with \(format)"
        case .unknownVersion(let number):
            "RDB version \(number) is not supported (1 to \(RDBVersion.latestOfRedis) and "
                + "\(RDBVersion.latestOfValkey) are)"
        case .unknownType(let type): "unknown type \(type) at byte \(offset)"
        case .truncated: "the data at byte \(offset) reaches beyond the end"
        case .wrongChecksum: "the checksum at byte \(offset) does not match"
        case .damaged(let part): "damaged \(part) at byte \(offset)"
        }
    }

    /// What to do about a file with this problem.
    package var remedy: String {
        switch cause {
        case .notRDB: "name the file that SAVE or 'redis-cli --rdb' writes, or an append-only file or folder"
        case .compressed: "decompress it first"
        case .unknownVersion: "import from the running server instead"
        case .unknownType: "check the file with redis-check-rdb, or import from the running server"
        case .truncated, .wrongChecksum, .damaged: "the file is damaged or incomplete: copy or save it again"
        }
    }
}
