#include "CGridSystem.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <unistd.h>

#ifdef __linux__
#include <sys/eventfd.h>
#endif

int cgrid_wake_open(cgrid_wake *wake) {
#ifdef __linux__
    int descriptor = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (descriptor < 0) return -errno;
    *wake = (cgrid_wake){.reading = descriptor, .writing = descriptor};
#else
    int ends[2];
    if (pipe(ends)) return -errno;
    for (int index = 0; index < 2; index++) {
        (void)fcntl(ends[index], F_SETFD, FD_CLOEXEC);
        (void)fcntl(ends[index], F_SETFL, O_NONBLOCK);
    }
    *wake = (cgrid_wake){.reading = ends[0], .writing = ends[1]};
#endif
    return 0;
}

void cgrid_wake_send(cgrid_wake wake) {
    const uint64_t one = 1;
    // It fails only when so many wake-ups wait that another makes no difference.
    while (write(wake.writing, &one, sizeof one) < 0 && errno == EINTR) continue;
}

void cgrid_wake_clear(cgrid_wake wake) {
    uint64_t counts[16];
    // What is left wakes the loop once more, which does no harm.
    while (read(wake.reading, counts, sizeof counts) < 0 && errno == EINTR) continue;
}

void cgrid_wake_close(cgrid_wake wake) {
    close(wake.reading);
    if (wake.writing != wake.reading) close(wake.writing);
}
