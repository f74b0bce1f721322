package import GridVersioning
package import GridWire

/// That a key has changed, for a member that keeps a copy of it without owning it.
package struct ChangeNews: Hashable, Sendable {
    /// The stable hash of the key.
    package let keyHash: UInt64
    /// What the key has come to.
    package let version: Version

    /// How many pieces of news one message may bring, and how many wait at most.
    package static let maximumCount = 1_024

    package init(keyHash: UInt64, version: Version) {
        self.keyHash = keyHash
        self.version = version
    }
}

extension WireWriter {
    package mutating func write(_ news: [ChangeNews]) {
        writeCount(news.count)
        for piece in news {
            write(piece.keyHash)
            write(piece.version)
        }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readChangeNews() throws(WireError) -> [ChangeNews] {
        var news: [ChangeNews] = []
        for _ in 0..<(try readCount(of: "news of changes", maximum: ChangeNews.maximumCount)) {
            news.append(ChangeNews(keyHash: try readUInt64(), version: try readVersion()))
        }
        return news
    }
}
