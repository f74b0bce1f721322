internal import GridDeterminism
package import GridDriver
package import GridNode
internal import GridReplication
internal import GridRuntime
internal import GridSnapshot
internal import GridSnapshotFormat

extension NodeDriver: NodeHost {
    package var clock: MemberClock { .system }

    package var listeningProblem: String? { failure?.description }

    package func waitUntilReady(within timeout: Duration) async -> Bool {
        await withTaskGroup(of: Bool.self) { group in
            group.addTask { await self.waitUntilReady() }
            group.addTask {
                // The sleep throws only when it is cancelled, because the other task has finished.
                try? await Task.sleep(for: min(timeout, .seconds(86_400 * 365)))
                return false
            }
            let first = await group.next() ?? false
            group.cancelAll()
            return first
        }
    }

    package func schedule(after delay: Duration, _ body: @escaping @Sendable () -> Void)
        -> @Sendable () -> Void
    {
        loops[0].schedule(after: delay) { hasPassed in
            guard !hasPassed else { return body() }
            // The loop has stopped. Loaders go on after that, so fall back to a task, which nothing cancels.
            Task {
                try? await Task.sleep(for: delay)
                body()
            }
        }
    }

    package func send(_ background: BackgroundRequest) {
        _ = loops[0].schedule(after: background.delay) { [self] hasPassed in
            guard hasPassed else { return _ = background.next(.failed(.shuttingDown), replica.wall) }
            RequestUrgency.$isUrgent.withValue(true) {
                perform(background.request) { [self] answer in
                    if let next = background.next(answer, replica.wall) { send(next) }
                }
            }
        }
    }

    package func makeDedicatedExecutor(named name: String) -> (any TaskExecutor)? {
        DedicatedExecutor(named: name)
    }

    package func waitForInvalidation(_ alarm: Alarm) async { await alarm.wait() }

    package func cacheWasReleased() {
        // A cancelled timer may have held the last reference, and a loop cannot wait for its own end.
        guard loops[0].isCurrent else { return stop() }
        Task { stop() }
    }
}

extension GridCache.Options {
    /// The runtime's configuration, including credentials and snapshots; no port is claimed yet.
    ///
    /// - Throws: ``GridCacheError/invalidOptions(_:)`` with what is wrong, the files included.
    package func completeConfiguration() throws(GridCacheError) -> RuntimeConfiguration {
        var configuration = try runtimeConfiguration()
        configuration.carrier = try carrier(with: credentials(for: configuration.node.identity))
        configuration.snapshots = try snapshots.configuration()
        configuration.snapshots?.minimumMemberCount = minimumInitialMemberCount
        configuration.snapshots?.isGuest = weight == 0
        return configuration
    }
}

extension NodeDriver {
    /// Starts a node with these options, which passes its events to `observer` on one of its threads.
    ///
    /// - Throws: ``GridCacheError/invalidOptions(_:)`` or ``GridCacheError/cannotListen(_:)``; nothing runs then.
    package static func running(
        _ options: GridCache.Options, observer: @escaping @Sendable (NodeEvent) -> Void
    ) throws(GridCacheError) -> NodeDriver {
        let configuration = try options.completeConfiguration()
        let driver: NodeDriver
        do throws(SocketError) {
            driver = try NodeDriver(configuration, observer: observer)
        } catch {
            throw .cannotListen(error.description)
        }
        do throws(SocketError) {
            try driver.start()
        } catch {
            driver.stop()
            throw .cannotListen(error.description)
        }
        return driver
    }
}
