#include <uv.h>

#if UV_VERSION_HEX < 0x012B00
#error "GridCache needs libuv 1.43 or later"
#endif

// Starts a thread as uv_thread_create does, and names it by a number that is either joined or detached, once.
//
// Shims because uv_thread_t is an integer on Linux and a pointer on macOS, which Swift imports as optional and unsafe.
static inline int cgrid_uv_thread_create(uintptr_t *thread, uv_thread_cb body, void *context) {
    uv_thread_t created;
    const int status = uv_thread_create(&created, body, context);
    if (status == 0) *thread = (uintptr_t)created;
    return status;
}

static inline void cgrid_uv_thread_join(uintptr_t thread) {
    uv_thread_t joined = (uv_thread_t)thread;
    (void)uv_thread_join(&joined);
}

static inline void cgrid_uv_thread_detach(uintptr_t thread) { (void)pthread_detach((uv_thread_t)thread); }
