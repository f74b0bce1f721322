import GridCollections
import GridRuntime

/// Lets the HTTP server's thread queue large request bodies in the ``GridRuntime/ReadTurns`` of an event loop.
///
/// The server cannot wait for the loop after each part of a body, so every large upload waits for one turn at its beginning.
final class UploadTurns: @unchecked Sendable {
    // `@unchecked Sendable`: `turns` is used on the loop only.

    /// One request with a large body.
    final class Upload: @unchecked Sendable {
        // `@unchecked Sendable`: the claim is used on the loop only.

        fileprivate let claim = ReadTurns.Claim()
        /// The length of the body, or 0 if the client sent no `Content-Length`.
        let announcedByteCount: Int

        init(announcedByteCount: Int) { self.announcedByteCount = announcedByteCount }

        fileprivate func usage(byteCount: Int, isComplete: Bool) -> ReadTurns.Usage {
            ReadTurns.Usage(
                activity: isComplete ? .working : .needsInput, heldByteCount: byteCount,
                missingByteCount: max(announcedByteCount - byteCount, 0), commandCount: 0,
                receivedByteCount: byteCount)
        }
    }

    private let loop: EventLoop
    private let turns: ReadTurns
    /// What resumes each upload that waits; `nil` after ``close()``.
    private let waiting = Locked<[ObjectIdentifier: @Sendable () -> Void]?>([:])

    init(on loop: EventLoop, within budget: BufferBudget) {
        self.loop = loop
        turns = ReadTurns(on: loop, within: budget)
    }

    /// Suspends an upload of which `byteCount` bytes have come, and resumes it from another thread when it has its turn.
    func awaitTurn(
        for upload: Upload, byteCount: Int, suspend: () -> Void, resume: @escaping @Sendable () -> Void
    ) {
        let resume = hold(upload, suspend: suspend, resume: resume)
        loop.submit { [self] in
            upload.claim.onTurn = resume
            turns.awaitTurn(upload.claim, upload.usage(byteCount: byteCount, isComplete: false))
        }
    }

    /// Suspends an upload for which the node has no room, and resumes it when it should ask again.
    func awaitRoom(for upload: Upload, suspend: () -> Void, resume: @escaping @Sendable () -> Void) {
        let resume = hold(upload, suspend: suspend, resume: resume)
        _ = loop.schedule(after: ClientBuffers.retryInterval) { _ in resume() }
    }

    /// Suspends an upload unless the server is stopping; returns what resumes it, if ``close()`` has not.
    private func hold(_ upload: Upload, suspend: () -> Void, resume: @escaping @Sendable () -> Void)
        -> @Sendable () -> Void
    {
        let id = ObjectIdentifier(upload)
        waiting.withLock { waiting in
            guard waiting != nil else { return }
            suspend()
            waiting?[id] = resume
        }
        // Within the lock, so that the server does not stop between the removal and the call.
        return { [self] in waiting.withLock { $0?.removeValue(forKey: id)?() } }
    }

    func noteProgress(of upload: Upload, byteCount: Int, isComplete: Bool) {
        loop.submit { [self] in
            _ = turns.admits(upload.claim, upload.usage(byteCount: byteCount, isComplete: isComplete))
        }
    }

    /// Releases the upload's claim after its request has been answered or its connection is lost.
    func end(_ upload: Upload) { loop.submit { [self] in turns.remove(upload.claim) } }

    /// Resumes all uploads, and suspends no more: the server cannot stop with suspended connections.
    func close() {
        waiting.withLock { waiting in
            for resume in (waiting.take() ?? [:]).values { resume() }
        }
    }
}
