#include "parts.h"

#include <stdlib.h>
#include <string.h>

// Finds out whether a script can leave anything behind in its state. It cannot
// if it assigns to no global variable, and never gets hold of a table that
// outlives it: a library may only be loaded into a register that the next
// instruction overwrites with one of its fields, and those are functions and
// constants.
//
// It reads what `lua_dump` of Lua 5.1 writes. Source: Kein-Hong Man, "A
// No-Frills Introduction to Lua 5.1 VM Instructions".

enum { GET_GLOBAL = 5, GET_TABLE = 6, SET_GLOBAL = 7 };

// None of these leads to a table that another script sees.
static const char *const harmless[] = {
    "KEYS",   "ARGV",   "assert",       "error",    "ipairs",   "next", "pairs",  "pcall",  "rawequal", "rawget",
    "rawset", "select", "setmetatable", "tonumber", "tostring", "type", "unpack", "xpcall", NULL,
};

static const char *const libraries[] = {
    "redis", "string", "table", "math", "coroutine", "cjson", "cmsgpack", "struct", "bit", NULL,
};

static int is_among(const char *name, const char *const *names) {
    while (name && *names && strcmp(name, *names)) names++;
    return name && *names;
}

// What is left of a dump; `bytes` is NULL once something was missing.
static const unsigned char *take(cgrid_lua_text *rest, size_t count) {
    const unsigned char *taken = rest->bytes;
    if (!taken || count > rest->count) return rest->bytes = NULL;
    rest->bytes += count;
    rest->count -= count;
    return taken;
}

static size_t take_count(cgrid_lua_text *rest) {
    unsigned count = 0;
    const unsigned char *bytes = take(rest, sizeof count);
    if (bytes) memcpy(&count, bytes, sizeof count);
    return count;
}

// A text of a dump ends with a zero.
static const char *take_text(cgrid_lua_text *rest) {
    size_t count = 0;
    const unsigned char *bytes = take(rest, sizeof count);
    if (bytes) memcpy(&count, bytes, sizeof count);
    return count ? (const char *)take(rest, count) : NULL;
}

static uint32_t instruction_at(const unsigned char *code, size_t index) {
    uint32_t instruction;
    memcpy(&instruction, code + index * sizeof instruction, sizeof instruction);
    return instruction;
}

static int is_code_isolated(const unsigned char *code, size_t count, const char **names, size_t name_count) {
    for (size_t index = 0; index < count; index++) {
        uint32_t instruction = instruction_at(code, index);
        if ((instruction & 63) == SET_GLOBAL) return 0;
        if ((instruction & 63) != GET_GLOBAL) continue;
        const char *name = instruction >> 14 < name_count ? names[instruction >> 14] : NULL;
        if (is_among(name, harmless)) continue;
        if (!is_among(name, libraries) || index + 1 == count) return 0;
        uint32_t next = instruction_at(code, index + 1), place = instruction >> 6 & 255;
        if ((next & 63) != GET_TABLE || (next >> 6 & 255) != place || next >> 23 != place) return 0;
    }
    return 1;
}

// Takes the code and the constants of a function.
static int is_body_isolated(cgrid_lua_text *rest) {
    size_t count = take_count(rest);
    const unsigned char *code = take(rest, count * sizeof(uint32_t));
    size_t name_count = take_count(rest);
    const char **names = code ? calloc(name_count + 1, sizeof *names) : NULL;
    if (!names) return 0;
    for (size_t index = 0; index < name_count; index++) {
        const unsigned char *type = take(rest, 1);
        if (!type) break;
        if (*type == LUA_TSTRING) names[index] = take_text(rest);
        take(rest, *type == LUA_TNUMBER ? sizeof(lua_Number) : *type == LUA_TBOOLEAN);
    }
    int is_isolated = rest->bytes && is_code_isolated(code, count, names, name_count);
    free(names);
    return is_isolated;
}

// Takes a function with those inside it, which the compiler nests 200 deep at
// most.
static int is_function_isolated(cgrid_lua_text *rest) {
    take_text(rest);
    take(rest, 2 * sizeof(int) + 4);
    if (!is_body_isolated(rest)) return 0;
    for (size_t count = take_count(rest); count; count--) {
        if (!is_function_isolated(rest)) return 0;
    }
    // Line numbers, local variables, and the names of upvalues.
    take(rest, take_count(rest) * sizeof(int));
    for (size_t count = take_count(rest); count && rest->bytes; count--) {
        take_text(rest);
        take(rest, 2 * sizeof(int));
    }
    for (size_t count = take_count(rest); count && rest->bytes; count--) take_text(rest);
    return rest->bytes != NULL;
}

static int append_dump(lua_State *lua, const void *bytes, size_t count, void *dump) {
    (void)lua;
    return !cgrid_lua_append(dump, bytes, count);
}

int is_isolated(lua_State *lua) {
    static const char header[] = LUA_SIGNATURE "\x51";
    cgrid_lua_buffer dump = {0};
    int is_dumped = !lua_dump(lua, append_dump, &dump);
    cgrid_lua_text rest = {dump.bytes, dump.count};
    const unsigned char *beginning = take(&rest, 12);
    int result = is_dumped && beginning && !memcmp(beginning, header, sizeof header) && is_function_isolated(&rest) &&
                 !rest.count;
    cgrid_lua_free(&dump);
    return result;
}
