import Foundation
import GridCache

// region: log
func makeCache(options: GridCache.Options, logger: Logger) throws -> GridCache {
    try GridCache(options: options) { event in
        let level = Logger.Level(rawValue: event.level.rawValue) ?? .info
        logger.log(level: level, "\(event.name)", metadata: event.metadata.mapValues { .string($0) })
    }
}
// endregion: log

// region: metrics
func report(_ collector: GridCache.MetricsCollector) {
    for sample in collector.collect() {
        if sample.isCounter {
            FloatingPointCounter(label: sample.label, dimensions: sample.dimensions).increment(
                by: sample.value)
        } else {
            Gauge(label: sample.label, dimensions: sample.dimensions).record(sample.value)
        }
    }
}
// endregion: metrics

// region: tracing
struct LoadTracing: LoadHook {
    func run<Output>(_ load: LoaderCall<Output>) async throws -> Output {
        try await withSpan("load \(load.namespace)") { span in
            span.attributes["cache.refresh"] = load.isRefresh
            span.attributes["cache.degraded"] = load.isDegraded
            return try await load()
        }
    }
}
// endregion: tracing

// region: service
struct CacheService: Service {
    let cache: GridCache

    func run() async throws { try await cancelWhenGracefulShutdown { try await cache.run() } }
}
// endregion: service

// region: vapor
struct GridVaporCache: Vapor.Cache {
    let cache: GridCache
    let eventLoop: any EventLoop

    func get<T: Decodable>(_ key: String, as type: T.Type) -> EventLoopFuture<T?> {
        read(key) { try JSONDecoder().decode(type, from: $0) }
    }

    private func read<T>(_ key: String, decode: @escaping (Data) throws -> T) -> EventLoopFuture<T?> {
        // The closure captures only a type, which Vapor does not require to be sendable.
        nonisolated(unsafe) let decode = decode
        let json = eventLoop.makeFutureWithTask { try await cache.get(key, as: Data.self) }
        return json.flatMapThrowing { try $0.map(decode) }
    }

    func set<T: Encodable>(_ key: String, to value: T?) -> EventLoopFuture<Void> {
        set(key, to: value, expiresIn: nil)
    }

    func set<T: Encodable>(_ key: String, to value: T?, expiresIn time: CacheExpirationTime?)
        -> EventLoopFuture<Void>
    {
        let encoded = Result { try value.map { Array(try JSONEncoder().encode($0)) } }
        let expiry = time.map { Expiry.after(.seconds($0.seconds)) } ?? .standard
        return eventLoop.makeFutureWithTask {
            if let bytes = try encoded.get() {
                try await cache.set(key, to: bytes, expiring: expiry)
            } else {
                try await cache.delete(key)
            }
        }
    }

    func `for`(_ request: Request) -> GridVaporCache {
        GridVaporCache(cache: cache, eventLoop: request.eventLoop)
    }
}
// endregion: vapor

// region: hummingbird
struct GridPersistDriver: PersistDriver {
    let cache: GridCache

    func create(key: String, value: some Codable & Sendable, expires: Duration?) async throws {
        let (bytes, expiry) = (Array(try JSONEncoder().encode(value)), expires.map(Expiry.after) ?? .standard)
        guard try await cache.setIfAbsent(key, to: bytes, expiring: expiry) != nil else {
            throw PersistError.duplicate
        }
    }

    func set(key: String, value: some Codable & Sendable, expires: Duration?) async throws {
        let bytes = Array(try JSONEncoder().encode(value))
        if let expires {
            try await cache.set(key, to: bytes, expiring: .after(expires))
        } else {
            try await cache.setKeepingExpiry(key, to: bytes)
        }
    }

    func get<Object: Codable & Sendable>(key: String, as type: Object.Type) async throws -> Object? {
        try await getWithTTL(key: key, as: type)?.object
    }

    func getWithTTL<Object: Codable & Sendable>(key: String, as type: Object.Type) async throws -> (
        object: Object, ttl: Duration?
    )? {
        guard let entry = try await cache.entry(key) else { return nil }
        guard let object = try? JSONDecoder().decode(type, from: Data(entry.value)) else {
            throw PersistError.invalidConversion
        }
        return (object, entry.timeToLive)
    }

    func remove(key: String) async throws { try await cache.delete(key) }

    func run() async throws { try await cancelWhenGracefulShutdown { try await cache.run() } }
}
// endregion: hummingbird
