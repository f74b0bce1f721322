#include "parts.h"

#include <string.h>

// Tables within tables, as deep as Redis would go before it gives up is of no use to anybody.
#define MAXIMUM_DEPTH 128

static void append(lua_State *lua, struct run *run, const void *bytes, size_t count) {
    if (count > run->memory_limit - run->reply->count || !cgrid_lua_append(run->reply, bytes, count)) {
        end_script(lua, CGRID_LUA_TOO_BIG);
    }
}

static void append_text(lua_State *lua, struct run *run, const char *text) { append(lua, run, text, strlen(text)); }

static void append_header(lua_State *lua, struct run *run, char marker, long long number) {
    // Filled from behind; `snprintf` takes as long as a short script.
    char line[32], *start = line + sizeof line;
    *--start = '\n';
    *--start = '\r';
    unsigned long long rest = number < 0 ? -(unsigned long long)number : (unsigned long long)number;
    do *--start = (char)('0' + rest % 10); while (rest /= 10);
    if (number < 0) *--start = '-';
    *--start = marker;
    append(lua, run, start, (size_t)(line + sizeof line - start));
}

static void append_line(lua_State *lua, struct run *run, const char *marker, const char *text, size_t count) {
    append_text(lua, run, marker);
    size_t start = run->reply->count;
    append(lua, run, text, count);
    for (unsigned char *byte = run->reply->bytes + start; byte < run->reply->bytes + run->reply->count; byte++) {
        if (*byte == '\r' || *byte == '\n') *byte = ' ';
    }
    append_text(lua, run, "\r\n");
}

void append_error(lua_State *lua, struct run *run, const char *message, size_t count) {
    append_line(lua, run, "-", message, count);
}

// Redis writes the numbers that no integer stands for like the machine it runs on; this is that of most.
static long long integer(lua_Number number) {
    return number >= -0x1p63 && number < 0x1p63 ? (long long)number : -9223372036854775807LL - 1;
}

static void append_bulk(lua_State *lua, struct run *run, const char *text, size_t count) {
    append_header(lua, run, '$', (long long)count);
    append(lua, run, text, count);
    append_text(lua, run, "\r\n");
}

// Appends a text that has one line in version 3 of the protocol, and is a bulk string in version 2.
static void append_typed(lua_State *lua, struct run *run, const char *marker, const char *text, size_t count) {
    if (run->task->protocol_version == 2) return append_bulk(lua, run, text, count);
    append_line(lua, run, marker, text, count);
}

// Pushes a field of the table at the top of the stack, if it has this type; returns whether.
static int push_field(lua_State *lua, const char *name, int type) {
    lua_pushstring(lua, name);
    lua_rawget(lua, -2);
    if (lua_type(lua, -1) == type) return 1;
    lua_pop(lua, 1);
    return 0;
}

// Appends the keys of the table at the top of the stack, for a map with their values.
static void append_keys(lua_State *lua, struct run *run, int is_map, int depth) {
    long long count = 0;
    for (lua_pushnil(lua); lua_next(lua, -2); lua_pop(lua, 1)) count++;
    int is_old = run->task->protocol_version == 2;
    append_header(lua, run, is_old ? '*' : is_map ? '%' : '~', is_old && is_map ? 2 * count : count);
    for (lua_pushnil(lua); lua_next(lua, -2); lua_pop(lua, 1)) {
        lua_pushvalue(lua, -2);
        append_reply(lua, run, depth);
        lua_pop(lua, 1);
        if (is_map) append_reply(lua, run, depth);
    }
}

static void append_array(lua_State *lua, struct run *run, int depth) {
    // It ends before its first gap.
    int count = 0;
    for (int is_end = 0; !is_end; count += !is_end) {
        lua_rawgeti(lua, -1, count + 1);
        is_end = lua_isnil(lua, -1);
        lua_pop(lua, 1);
    }
    append_header(lua, run, '*', count);
    for (int index = 1; index <= count; index++) {
        lua_rawgeti(lua, -1, index);
        append_reply(lua, run, depth);
        lua_pop(lua, 1);
    }
}

// A table may stand for something else than an array, which a field of it says.
static void append_table(lua_State *lua, struct run *run, int depth) {
    if (depth > MAXIMUM_DEPTH || !lua_checkstack(lua, 8)) {
        return append_text(lua, run, "-ERR reached lua stack limit\r\n");
    }
    int top = lua_gettop(lua);
    size_t count;
    if (push_field(lua, "err", LUA_TSTRING)) {
        const char *text = lua_tolstring(lua, -1, &count);
        append_line(lua, run, "-", text, count);
    } else if (push_field(lua, "ok", LUA_TSTRING)) {
        const char *text = lua_tolstring(lua, -1, &count);
        append_line(lua, run, "+", text, count);
    } else if (push_field(lua, "double", LUA_TNUMBER)) {
        char digits[CGRID_LUA_NUMBER_ROOM];
        append_typed(lua, run, ",", digits, run->task->spell(lua_tonumber(lua, -1), digits));
    } else if (push_field(lua, "big_number", LUA_TSTRING)) {
        const char *text = lua_tolstring(lua, -1, &count);
        append_typed(lua, run, "(", text, count);
    } else if (push_field(lua, "map", LUA_TTABLE)) {
        append_keys(lua, run, 1, depth);
    } else if (push_field(lua, "set", LUA_TTABLE)) {
        append_keys(lua, run, 0, depth);
    } else {
        append_array(lua, run, depth);
    }
    lua_settop(lua, top);
}

void append_reply(lua_State *lua, struct run *run, int depth) {
    // A few tables can stand for very many replies.
    take_steps(lua, 50);
    switch (lua_type(lua, -1)) {
    case LUA_TSTRING: {
        size_t count;
        const char *text = lua_tolstring(lua, -1, &count);
        return append_bulk(lua, run, text, count);
    }
    case LUA_TNUMBER: return append_header(lua, run, ':', integer(lua_tonumber(lua, -1)));
    case LUA_TTABLE: return append_table(lua, run, depth + 1);
    case LUA_TBOOLEAN:
        if (run->speaks_three) {
            const char *word = lua_toboolean(lua, -1) ? "#t\r\n" : "#f\r\n";
            if (run->task->protocol_version == 2) word = lua_toboolean(lua, -1) ? ":1\r\n" : ":0\r\n";
            return append_text(lua, run, word);
        }
        if (lua_toboolean(lua, -1)) return append_text(lua, run, ":1\r\n");
    }
    append_text(lua, run, run->task->protocol_version == 2 ? "$-1\r\n" : "_\r\n");
}
