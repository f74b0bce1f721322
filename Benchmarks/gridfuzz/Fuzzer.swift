import GridCollections

#if GRID_FUZZER
    import Synchronization

    /// What libFuzzer calls; here because it passes nothing on.
    private let receiver = Locked(Gridfuzz.openTarget())

    /// Takes the arguments of the program away that are not for libFuzzer, whose `main` calls this first.
    @_cdecl("LLVMFuzzerInitialize")
    func initialize(
        _ count: UnsafeMutablePointer<Int32>,
        _ arguments: UnsafeMutablePointer<UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>>
    ) -> Int32 {
        // Wrong arguments are explained before they are used.
        receiver.withLock { _ in }
        // There are that many. The first one is the name of the program.
        let name = unsafe arguments.pointee[0]
        unsafe arguments.pointee += Gridfuzz.argumentCount
        unsafe arguments.pointee[0] = name
        unsafe count.pointee -= Int32(Gridfuzz.argumentCount)
        return 0
    }

    /// Receives bytes that libFuzzer has made up from how the program reacted to earlier ones.
    @_cdecl("LLVMFuzzerTestOneInput")
    func receive(_ bytes: UnsafePointer<UInt8>?, _ count: Int) -> Int32 {
        // The bytes are lent for the call.
        let bytes = unsafe UnsafeBufferPointer(start: bytes, count: count)
        receiver.withLock { receive in unsafe receive(bytes.span) }
        return 0
    }
#endif
