#include "CGridLua.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int cgrid_lua_append(cgrid_lua_buffer *buffer, const void *bytes, size_t count) {
    if (count > buffer->capacity - buffer->count) {
        if (count > SIZE_MAX / 4 || buffer->count > SIZE_MAX / 4) return 0;
        size_t capacity = 2 * (buffer->count + count) + 64;
        unsigned char *larger = realloc(buffer->bytes, capacity);
        if (!larger) return 0;
        buffer->bytes = larger;
        buffer->capacity = capacity;
    }
    if (count) memcpy(buffer->bytes + buffer->count, bytes, count);
    buffer->count += count;
    return 1;
}

void cgrid_lua_free(cgrid_lua_buffer *buffer) {
    free(buffer->bytes);
    *buffer = (cgrid_lua_buffer){0};
}
