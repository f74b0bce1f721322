#if canImport(FoundationEssentials)
    private import FoundationEssentials
#else
    private import Foundation
#endif

/// How the values of a ``CacheNamespace`` become bytes, and back.
///
///     let codec = CacheCodec<User>(
///         encode: { Array(try PropertyListEncoder().encode($0)) },
///         decode: { try PropertyListDecoder().decode(User.self, from: Data($0)) })
///
/// A decoded value is kept for later hits through the same codec, so make a codec once and not for each call.
public struct CacheCodec<Value>: Sendable {
    /// Turns a value into bytes.
    public let encode: @Sendable (Value) throws -> [UInt8]
    /// Turns bytes into a value; it throws for bytes that it cannot decode, such as those of an earlier release of the app.
    public let decode: @Sendable ([UInt8]) throws -> Value
    let decoder: DecoderID

    /// Makes a codec from its two directions.
    public init(
        encode: @escaping @Sendable (Value) throws -> [UInt8],
        decode: @escaping @Sendable ([UInt8]) throws -> Value
    ) {
        self.init(nil, encode: encode, decode: decode)
    }

    @usableFromInline
    init(
        _ format: DecoderID.Format?, encode: @escaping @Sendable (Value) throws -> [UInt8],
        decode: @escaping @Sendable ([UInt8]) throws -> Value
    ) {
        self.init(decoder: DecoderID(format, of: Value.self), encode: encode, decode: decode)
    }

    init(
        decoder: DecoderID, encode: @escaping @Sendable (Value) throws -> [UInt8],
        decode: @escaping @Sendable ([UInt8]) throws -> Value
    ) {
        self.encode = encode
        self.decode = decode
        self.decoder = decoder
    }
}

extension CacheCodec where Value: Codable & SendableMetatype {
    /// JSON, with the default settings of `JSONEncoder` and `JSONDecoder`.
    public static var json: CacheCodec {
        CacheCodec(
            .json, encode: { Array(try JSONEncoder().encode($0)) },
            decode: { try JSONDecoder().decode(Value.self, from: Data($0)) })
    }
}

extension CacheCodec where Value: RangeReplaceableCollection<UInt8> & SendableMetatype {
    /// The bytes as they are, for `Data` and `[UInt8]`.
    @inlinable
    public static var bytes: CacheCodec {
        CacheCodec(.bytes, encode: { Array($0) }, decode: { $0 as? Value ?? Value($0) })
    }
}

extension CacheCodec where Value == String {
    /// UTF-8.
    public static var text: CacheCodec {
        CacheCodec(.text, encode: { Array($0.utf8) }) { bytes in
            guard let text = String(validating: bytes, as: UTF8.self) else {
                throw GridCacheError.notText(byteCount: bytes.count)
            }
            return text
        }
    }
}

extension CacheCodec where Value: FixedWidthInteger & SendableMetatype {
    /// Decimal digits, as `INCR` and ``GridCache/GridCache/increment(_:by:expiring:concern:)`` expect them.
    public static var decimal: CacheCodec {
        CacheCodec(.decimal, encode: { Array(String($0).utf8) }) { bytes in
            guard let number = Value(String(decoding: bytes, as: UTF8.self)) else {
                throw DecodingError.dataCorrupted(
                    DecodingError.Context(codingPath: [], debugDescription: "not a decimal \(Value.self)"))
            }
            return number
        }
    }
}
