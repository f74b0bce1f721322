private import CGridSystem
internal import CUV
private import Synchronization

extension EventLoop {
    /// Opens the loop and its own handles, on the thread that starts it.
    func open() throws(SocketError) {
        let status = unsafe uv_loop_init(memory)
        if let code = SystemErrorCode(returned: status) { throw SocketError(code) }
        var wakeUpStatus = unsafe cgrid_wake_open(&wake)
        if wakeUpStatus == 0 {
            wakeUpStatus = unsafe uv_poll_init(memory, wakeUp.memory(as: uv_poll_t.self), wake.reading)
            if wakeUpStatus != 0 { cgrid_wake_close(wake) }
        }
        if let code = SystemErrorCode(returned: wakeUpStatus) {
            _ = unsafe uv_loop_close(memory)
            throw SocketError(code)
        }
        // Fails only for a handle that is closing.
        _ = unsafe uv_poll_start(wakeUp.memory(as: uv_poll_t.self), Int32(UV_READABLE.rawValue)) {
            handle, _, _ in
            unsafe OwnedHandle<EventLoop>.owner(of: handle)?.runJobs()
        }
        wakeUp.open(for: self)
        // Initialising and starting the prepare and check handles cannot fail.
        _ = unsafe uv_prepare_init(memory, beforeWaiting.memory(as: uv_prepare_t.self))
        _ = unsafe uv_prepare_start(beforeWaiting.memory(as: uv_prepare_t.self)) { handle in
            unsafe OwnedHandle<EventLoop>.owner(of: handle)?.endIteration()
        }
        beforeWaiting.open(for: self)
        _ = unsafe uv_check_init(memory, afterWaiting.memory(as: uv_check_t.self))
        _ = unsafe uv_check_start(afterWaiting.memory(as: uv_check_t.self)) { handle in
            unsafe OwnedHandle<EventLoop>.owner(of: handle)?.endIteration()
        }
        afterWaiting.open(for: self)
        jobs.withLock { queue in
            queue.isOpen = true
            // Jobs or a stop request may have arrived before the loop was open.
            sendWakeUp()
        }
    }

    /// Starts the thread, and returns the number by which it is joined.
    func makeThread() throws(SocketError) -> UInt {
        var thread: UInt = 0
        let context = unsafe Unmanaged.passRetained(self)
        let status = unsafe cgrid_uv_thread_create(
            &thread,
            { context in
                guard let context = unsafe context else { return }
                // Takes over the reference that was retained for the new thread.
                unsafe Unmanaged<EventLoop>.fromOpaque(context).takeRetainedValue().run()
            }, context.toOpaque())
        guard let code = SystemErrorCode(returned: status) else { return thread }
        unsafe context.release()
        owner.store(cgrid_thread_identity(), ordering: .relaxed)
        close()
        throw SocketError(code)
    }

    /// The body of the thread: runs the loop until `stop()`, then closes the remaining handles.
    private func run() {
        // Safe because the function copies the name.
        unsafe cgrid_thread_set_name(name)
        cgrid_thread_block_broken_pipe_signal()
        if runsPromptly { cgrid_thread_run_promptly() }
        owner.store(cgrid_thread_identity(), ordering: .relaxed)
        _ = unsafe uv_run(memory, UV_RUN_DEFAULT)
        close()
    }

    /// Closes every handle and the loop, and clears `owner`.
    private func close() {
        // A callback of a closing object cannot open another one, so the second round finds nothing; the bound
        // turns a mistake into a message instead of an endless loop.
        for _ in 0..<100 {
            closeHandles()
            _ = unsafe uv_run(memory, UV_RUN_DEFAULT)
            if unsafe uv_loop_close(memory) == 0 {
                cgrid_wake_close(wake)
                owner.store(0, ordering: .relaxed)
                return
            }
        }
        preconditionFailure("loop \(name) does not come to an end")
    }

    private func closeHandles() {
        isStopping = true
        jobs.withLock { queue in queue.isOpen = false }
        // Some of these streams no longer have a handle, so `uv_walk` would miss them.
        swap(&dueStreams, &flushingStreams)
        for stream in flushingStreams { stream.loopStops() }
        flushingStreams = []
        lastJobs = []
        unsafe uv_walk(
            memory,
            { handle, _ in
                guard let handle = unsafe handle, unsafe uv_is_closing(handle) == 0 else { return }
                unsafe LoopHandle.object(behind: handle.pointee.data)?.loopStops()
            }, nil)
    }
}

extension EventLoop: LoopHandleOwner {
    func loopStops() {
        wakeUp.close()
        beforeWaiting.close()
        afterWaiting.close()
    }
}
