private import GridCollections
private import GridStore
package import GridVersioning
package import GridWire

extension WireWriter {
    /// Writes a question as it follows the timestamp in a message of kind 74.
    ///
    /// It has a byte of flags (1: a position follows; 2: the sender wants a nudge); the position, as a version; the mask in 64
    /// bits; a count; and for each registration its interest in 64 bits and a byte that is 1 if values are wanted.
    package mutating func write(_ question: ChangeQuestion) {
        write(UInt8((question.after == nil ? 0 : 1) | (question.listens ? 2 : 0)))
        if let after = question.after { write(after) }
        write(question.mask)
        writeCount(question.registrations.count)
        for registration in question.registrations {
            write(registration.interest.rawValue)
            write(UInt8(registration.wantsValues ? 1 : 0))
        }
    }

    /// Writes the page of one owner, for a message of kind 75.
    ///
    /// It has the position reached, as a version; the mask and the timestamp of what was dropped, in 64 bits each; a count and,
    /// for each registration, since when it is logged (64 bits; all ones if it is not); and a count of records. A record is its
    /// position, its kind in one byte, its key as bytes, its version, and 0, or 1 and an entry without its key.
    package mutating func write(_ page: ChangePage) {
        write(page.end)
        write(page.droppedMask)
        write(page.droppedUpTo.packed)
        writeCount(page.loggedSince.count)
        for stamp in page.loggedSince { write(stamp?.packed ?? .max) }
        writeCount(page.records.count)
        for record in page.records {
            write(record.position)
            write(record.kind.rawValue)
            writeCountedBytes(record.key.span)
            write(record.version)
            write(UInt8(record.form == nil ? 0 : 1))
            if let form = record.form { writeStoredForm(metadata: form.metadata, stored: form.bytes.span) }
        }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readChangeQuestion() throws(WireError) -> ChangeQuestion {
        let flags = try readUInt8()
        var question = ChangeQuestion(
            after: flags & 1 == 0 ? nil : try readVersion(), mask: try readUInt64(), listens: flags & 2 != 0,
            registrations: [])
        for _ in 0..<(try readCount(of: "registrations", maximum: ChangeQuestion.maximumWatcherCount)) {
            question.registrations.append(
                .init(ChangeInterest(rawValue: try readUInt64()), wantsValues: try readUInt8() != 0))
        }
        return question
    }

    /// Reads the page of one owner; a kind of change that only a newer version has counts as a gap.
    @_lifetime(self: copy self)
    package mutating func readChangePage(askedAt: HybridTimestamp) throws(WireError) -> ChangePage {
        var page = ChangePage(askedAt: askedAt)
        page.end = try readVersion()
        page.droppedMask = try readUInt64()
        page.droppedUpTo = HybridTimestamp(packed: try readUInt64())
        for _ in 0..<(try readCount(of: "registrations", maximum: ChangeQuestion.maximumWatcherCount)) {
            let stamp = try readUInt64()
            page.loggedSince.append(stamp == .max ? nil : HybridTimestamp(packed: stamp))
        }
        for _ in 0..<(try readCount(of: "changes", maximum: ChangePage.maximumRecordCount)) {
            let (position, kind) = (try readVersion(), ChangeKind(rawValue: try readUInt8()) ?? .gap)
            let key = [UInt8](
                copying: try readCountedBytes("key", maximum: StoreConfiguration.maximumKeyByteCount))
            let version = try readVersion()
            let form = try readUInt8() == 0 ? nil : try readStoredForm()
            page.records.append(ChangeRecord(at: position, kind, key: key, version: version, form: form))
        }
        return page
    }
}
