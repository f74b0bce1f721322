import GridCacheTesting
import GridNode
import GridStore
import GridVersioning
import Testing

@testable import GridCache

@Suite("What is stored of a load", .timeLimit(.minutes(5)))
struct LoadedValueTests {
    @Test(
        "A refresh by a reader without tags keeps the tags", arguments: LoadingRig.Shape.all, [false, true])
    func refreshKeepsTags(shape: LoadingRig.Shape, isAhead: Bool) async throws {
        let rig = try LoadingRig(shape) {
            if isAhead { $0.refreshAhead = .seconds(5) } else { $0.staleWhileRevalidate = .seconds(5) }
        }
        try await rig.set("old", tags: ["t"], for: .seconds(isAhead ? 6 : 1))
        await rig.pass(.seconds(2))
        _ = await rig.outcome(of: rig.call(by: 1, loading: "new", in: .zero))
        await rig.pass(.seconds(1))
        #expect(try await rig.texts().get("k") == "new")

        try await rig.cluster[2].cache.invalidate(tag: "t")

        #expect(try await rig.texts().get("k") == nil)
    }

    @Test(
        "A value that does not encode reaches its caller and the waiters of the process",
        arguments: [false, true])
    func unencodable(isBulk: Bool) async throws {
        let rig = try LoadingRig()
        let numbers = rig.cluster[0].cache.namespace("n", codec: CacheCodec<Double>.json)
        let load: @Sendable () async throws -> Double = {
            _ = try await rig.answer("", after: .seconds(1))
            return .infinity
        }
        let calls = (0..<10).map { _ in
            rig.begin {
                guard isBulk else { return "\(try await numbers.get("k", orLoad: load))" }
                return "\(try await numbers.get(keys: ["k"]) { _ in ["k": try await load()] }["k"] ?? 0)"
            }
        }

        #expect(await rig.outcomes(of: calls).count { $0.value == "inf" } == 10)
        let statistics = numbers.statistics
        #expect(
            [statistics.loadCount, statistics.loadFailureCount, statistics.storeFailureCount] == [1, 0, 1])
        #expect(try await numbers.get("k") == nil)
    }

    @Test("A value chooses its expiry and adds tags", arguments: [false, true], ["expiry", "call", "value"])
    func chosenOptions(isBulk: Bool, end: String) async throws {
        let cluster = try TestCluster.ofFour()
        let texts = cluster.texts(at: 0)
        let options: @Sendable (String) -> EntryOptions = {
            EntryOptions(tags: [$0], expiring: .after(.seconds($0.count)))
        }
        if isBulk {
            _ = try await texts.get(
                keys: ["k"], tags: ["call"], orLoad: { _ in ["k": "value"] }, storing: options)
        } else {
            _ = try await texts.get("k", tags: ["call"]) {
                "value"
            } storing: {
                options($0)
            }
        }
        cluster.advance(by: .seconds(4))
        #expect(try await cluster.texts(at: 1).get("k") == "value")

        if end == "expiry" {
            cluster.advance(by: .seconds(1))
        } else {
            try await cluster[2].cache.invalidate(tag: end)
        }

        #expect(try await cluster.texts(at: 1).get("k") == nil)
    }

    @Test(
        "An invalidation of a chosen tag during the load wins",
        arguments: 0..<4)
    func chosenTagIsInvalidated(loader: Int) async throws {
        let (cluster, origin) = (try TestCluster.ofFour(), Origin(isHolding: true))
        let (texts, other) = (cluster.texts(at: loader), (loader + 1) % 4)
        let call = Task {
            try await texts.get("k") {
                try await origin.load()
            } storing: {
                EntryOptions(tags: [$0])
            }
        }
        await origin.waitForCall()
        // An invalidation from a member whose clock is behind is told of the load, and raises its fence above it.
        #expect(
            cluster[loader].cache.replica.tags.fences.latestBasis(of: try TagID.all(named: ["first"])) > .zero
        )

        try await cluster[other].cache.invalidate(tag: "first")
        await origin.release()

        #expect(try await call.value == "first")
        for member in 0..<4 { #expect(try await cluster.texts(at: member).get("k") == nil) }
        #expect(texts.statistics.overtakenLoadCount == 1)
    }

    @Test("A value that chooses an invalid tag is returned and not stored")
    func invalidChosenTag() async throws {
        let texts = try TestCluster.ofFour().texts(at: 0)

        #expect(
            try await texts.get("k") {
                "" as String?
            } storing: {
                EntryOptions(tags: [$0])
            } == "")
        #expect(try await texts.get("k") == nil)
        #expect(texts.statistics.storeFailureCount == 1)
    }

    @Test("The initialiser of the options sets every option, and has the defaults")
    func optionsInitialiser() {
        var options = NamespaceOptions()
        #expect(NamespaceOptions(slidesExpiry: false) == options)
        (options.slidesExpiry, options.negativeTimeToLive, options.refreshAhead) = (
            true, .seconds(1), .seconds(2)
        )
        (options.staleWhileRevalidate, options.staleIfError, options.timeout) = (
            .seconds(3), .seconds(4), .seconds(5)
        )
        (options.softTimeout, options.leaseDuration, options.failureBackoff) = (
            .seconds(6), .seconds(7), .seconds(8)
        )
        (options.maximumConcurrentLoadCount, options.decodedValues) = (9, .never)

        let made = NamespaceOptions(
            slidesExpiry: true, negativeTimeToLive: .seconds(1), refreshAhead: .seconds(2),
            staleWhileRevalidate: .seconds(3), staleIfError: .seconds(4), timeout: .seconds(5),
            softTimeout: .seconds(6), leaseDuration: .seconds(7), failureBackoff: .seconds(8),
            maximumConcurrentLoadCount: 9, decodedValues: .never)

        #expect(made == options)
    }
}
