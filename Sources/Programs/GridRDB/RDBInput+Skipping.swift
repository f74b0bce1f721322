// Skips the types that GridCache does not support. The format does not say how long a value is, so each is parsed to its end.
extension RDBInput {
    private static let streamIDByteCount = 16
    private static let timeByteCount = 8

    /// Passes over a value or the global data of a module, and returns the name of its type.
    mutating func skipModuleValue() throws(RDBProblem) -> String {
        // The module ID holds a name of nine 6-bit characters, and a 10-bit version.
        let id = try number()
        let letters = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_")
        try skipModuleFields()
        return String((0..<9).map { letters[Int(id >> UInt64(58 - 6 * $0) & 63)] })
    }

    /// Passes over what modules have attached to the next key.
    mutating func skipKeyMetadata() throws(RDBProblem) {
        for _ in 0..<(try count()) {
            try skip(4)
            try skipModuleFields()
        }
    }

    private mutating func skipModuleFields() throws(RDBProblem) {
        while true {
            let start = offset
            switch try number() {
            case 0: return
            case 1, 2: try skipNumbers(1)
            case 3: try skip(4)
            case 4: try skip(8)
            case 5: try skipString()
            default: throw RDBProblem(.damaged("module data"), at: start)
            }
        }
    }

    /// Passes over a sparse array: each element has an index and a tag, and is a number (1, 2) or a string (0, 3).
    mutating func skipArray() throws(RDBProblem) {
        let count = try count()
        let hasInsertionIndex = try number() == 1
        if hasInsertionIndex { try skipNumbers(1) }
        for _ in 0..<count {
            let start = offset
            try skipNumbers(1)
            switch try number() {
            case 0, 3: try skipString()
            case 1, 2: try skip(8)
            default: throw RDBProblem(.damaged("array"), at: start)
            }
        }
    }

    /// Passes over a stream; each of its types adds fields to the one before.
    mutating func skipStream(_ type: RDBType) throws(RDBProblem) {
        for _ in 0..<(try count()) {
            try skipString()
            try skipString()
        }
        // The length and the last ID; later also the first ID, the last deleted one and the number of entries ever added.
        try skipNumbers(type == .stream ? 3 : 8)
        for _ in 0..<(try count()) { try skipConsumerGroup(type) }
        guard type.rawValue >= RDBType.streamWithProducers.rawValue else { return }
        try skipNumbers(2)
        for _ in 0..<(try count()) {
            try skipString()
            for _ in 0..<(try count()) {
                try skipString()
                try skipNumbers(2)
            }
        }
        try skipNumbers(2)
    }

    private mutating func skipConsumerGroup(_ type: RDBType) throws(RDBProblem) {
        try skipString()
        try skipNumbers(type == .stream ? 2 : 3)
        for _ in 0..<(try count()) {
            try skip(Self.streamIDByteCount + Self.timeByteCount)
            try skipNumbers(1)
        }
        for _ in 0..<(try count()) {
            try skipString()
            try skip(Self.timeByteCount * (type.rawValue >= RDBType.streamWithActivity.rawValue ? 2 : 1))
            try skipStreamIDs()
        }
        if type == .streamWithReleases { try skipStreamIDs() }
    }

    private mutating func skipStreamIDs() throws(RDBProblem) {
        for _ in 0..<(try count()) { try skip(Self.streamIDByteCount) }
    }
}
