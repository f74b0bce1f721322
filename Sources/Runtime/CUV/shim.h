#include <uv.h>

#if UV_VERSION_HEX < 0x012B00
#error "GridCache needs libuv 1.43 or later"
#endif
