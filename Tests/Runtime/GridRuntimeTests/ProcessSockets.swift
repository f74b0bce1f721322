#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Gives SIGPIPE its default action, which is to end the process.
func restoreBrokenPipeSignal() {
    signal(SIGPIPE, SIG_DFL)
}

/// How many of the first 4,096 descriptors of this process are sockets.
///
/// Others are not counted, because the runtime of the language opens some at times of its own.
var openSocketCount: Int {
    (Int32(0)..<4_096).count { descriptor in
        var status = stat()
        return fstat(descriptor, &status) == 0 && status.st_mode & S_IFMT == S_IFSOCK
    }
}
