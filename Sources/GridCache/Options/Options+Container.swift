internal import GridRuntime

extension GridCache.Options {
    /// The default memory limit in this process.
    static let standardMemoryLimitInBytes = memoryLimit(
        inContainerOf: ContainerLimits.ofProcess.memoryByteCount)

    /// The default memory limit in a container of so many bytes, or outside of one.
    ///
    /// Most of the container is left to the app. The lower bound holds one value of the default maximum size.
    package static func memoryLimit(inContainerOf byteCount: Int?) -> Int {
        min(max((byteCount ?? .max) / 4, 32 << 20), 1 << 30)
    }
}
