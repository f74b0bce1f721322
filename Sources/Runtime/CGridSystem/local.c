#include "CGridSystem.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

// A non-blocking socket that children do not inherit, or -1.
static int new_local_socket(void) {
    int descriptor = socket(AF_UNIX, SOCK_STREAM, 0);
    if (descriptor < 0) return -1;
    (void)fcntl(descriptor, F_SETFD, FD_CLOEXEC);
    (void)fcntl(descriptor, F_SETFL, O_NONBLOCK);
    return descriptor;
}

// Removes a socket that nobody listens on; returns 0 when the path is free, or an errno value made negative.
static int remove_stale_socket(const struct sockaddr_un *address) {
    struct stat file;
    if (lstat(address->sun_path, &file)) return errno == ENOENT ? 0 : -errno;
    if (!S_ISSOCK(file.st_mode)) return -EEXIST;

    int probe = new_local_socket();
    if (probe < 0) return -errno;
    int reason = connect(probe, (const struct sockaddr *)address, sizeof *address) ? errno : EADDRINUSE;
    close(probe);
    if (reason != ECONNREFUSED) return reason == EAGAIN ? -EADDRINUSE : -reason;
    return unlink(address->sun_path) ? -errno : 0;
}

int cgrid_local_socket_listen(const char *path, int mode, int backlog) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t byte_count = strlen(path);
    if (byte_count >= sizeof address.sun_path) return -ENAMETOOLONG;
    memcpy(address.sun_path, path, byte_count);

    int status = remove_stale_socket(&address);
    if (status < 0) return status;
    int descriptor = new_local_socket();
    if (descriptor < 0) return -errno;

    // Nobody can connect before listen, so the mode holds for the first client.
    int is_bound = bind(descriptor, (const struct sockaddr *)&address, sizeof address) == 0;
    if (is_bound && chmod(path, (mode_t)mode) == 0 && listen(descriptor, backlog) == 0) return descriptor;
    int reason = errno;
    if (is_bound) (void)unlink(path);
    close(descriptor);
    return -reason;
}

void cgrid_local_socket_remove(const char *path) { (void)unlink(path); }
