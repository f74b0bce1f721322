#include "parts.h"

#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void cgrid_lua_digest(const void *bytes, size_t count, char digits[41]) {
    static const char hexadecimal[] = "0123456789abcdef";
    unsigned char digest[EVP_MAX_MD_SIZE] = {0};
    EVP_Digest(bytes, count, digest, NULL, EVP_sha1(), NULL);
    for (int index = 0; index < 20; index++) {
        digits[2 * index] = hexadecimal[digest[index] >> 4];
        digits[2 * index + 1] = hexadecimal[digest[index] & 15];
    }
    digits[40] = 0;
}

// Pushes a table with one field, whose value is at the top of the stack.
static void push_field(lua_State *lua, const char *name) {
    lua_createtable(lua, 0, 1);
    lua_insert(lua, -2);
    lua_setfield(lua, -2, name);
}

static void push_absence(lua_State *lua) {
    if (run_of(lua)->speaks_three) lua_pushnil(lua); else lua_pushboolean(lua, 0);
}

// Pushes what a reply means in Lua and returns where the next one begins. Replies are made by this program, so they are
// whole and not nested deeply.
static const char *push_reply(lua_State *lua, const char *reply) {
    const char *end = reply + 1 + (reply[1] == '-');
    unsigned long long magnitude = 0;
    for (; *end != '\r'; end++) magnitude = magnitude * 10 + (unsigned long long)(*end - '0');
    const char *next = end + 2;
    // It means something only where the line is a number.
    long long number = (long long)(reply[1] == '-' ? -magnitude : magnitude);
    luaL_checkstack(lua, 4, "a reply is nested too deeply");
    switch (reply[0]) {
    case ':':
        lua_pushnumber(lua, (lua_Number)number);
        return next;
    case '+':
    case '-':
        lua_pushlstring(lua, reply + 1, (size_t)(end - reply - 1));
        push_field(lua, reply[0] == '+' ? "ok" : "err");
        return next;
    case '$':
        if (number < 0) {
            push_absence(lua);
            return next;
        }
        lua_pushlstring(lua, next, (size_t)number);
        return next + number + 2;
    case '_':
        lua_pushnil(lua);
        return next;
    case '#':
        lua_pushboolean(lua, reply[1] == 't');
        return next;
    case ',':
        lua_pushnumber(lua, strtod(reply + 1, NULL));
        push_field(lua, "double");
        return next;
    case '%':
    case '~':
        lua_createtable(lua, 0, (int)number);
        for (int index = 0; index < number; index++) {
            next = push_reply(lua, next);
            if (reply[0] == '%') next = push_reply(lua, next); else lua_pushboolean(lua, 1);
            lua_rawset(lua, -3);
        }
        push_field(lua, reply[0] == '%' ? "map" : "set");
        return next;
    default:
        if (number < 0) {
            push_absence(lua);
            return next;
        }
        lua_createtable(lua, (int)number, 0);
        for (int index = 1; index <= number; index++) {
            next = push_reply(lua, next);
            lua_rawseti(lua, -2, index);
        }
        return next;
    }
}

static int fail(lua_State *lua, const char *message, int raises) {
    lua_pushstring(lua, message);
    push_field(lua, "err");
    return raises ? lua_error(lua) : 1;
}

static int call(lua_State *lua, int raises) {
    struct run *run = run_of(lua);
    int count = lua_gettop(lua);
    if (!count) return fail(lua, "ERR Please specify at least one argument for this redis lib call", raises);
    cgrid_lua_text few[16];
    cgrid_lua_text *arguments = count <= 16 ? few : lua_newuserdata(lua, (size_t)count * sizeof *arguments);
    for (int index = 0; index < count; index++) {
        if (lua_type(lua, index + 1) == LUA_TNUMBER) {
            char digits[CGRID_LUA_NUMBER_ROOM];
            lua_pushlstring(lua, digits, run->task->spell(lua_tonumber(lua, index + 1), digits));
            lua_replace(lua, index + 1);
        } else if (lua_type(lua, index + 1) != LUA_TSTRING) {
            return fail(lua, "ERR Lua redis lib command arguments must be strings or integers", raises);
        }
        arguments[index].bytes = (const unsigned char *)lua_tolstring(lua, index + 1, &arguments[index].count);
    }
    cgrid_lua_buffer *answer = &run->answer;
    answer->count = 0;
    // The reply ends with a zero, so that its lines can be searched.
    const cgrid_lua_task *task = run->task;
    int goes_on = task->command(task->context, arguments, (size_t)count, run->speaks_three, &run->weight, answer)
        && cgrid_lua_append(answer, "", 1);
    if (!goes_on) return end_script(lua, CGRID_LUA_ENDED);
    push_reply(lua, (const char *)answer->bytes);
    int is_error = answer->bytes[0] == '-';
    // A large value is in memory several times while a script runs, and this copy is no longer needed.
    if (answer->count > 1 << 20) cgrid_lua_free(answer);
    return raises && is_error ? lua_error(lua) : 1;
}

static int call_raising(lua_State *lua) { return call(lua, 1); }

static int call_telling(lua_State *lua) { return call(lua, 0); }

static int make_error(lua_State *lua) {
    if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING) {
        return fail(lua, "ERR wrong number or type of arguments", 0);
    }
    const char *message = lua_tostring(lua, 1);
    message += message[0] == '-';
    // The first of several words is the kind of the error.
    lua_pushfstring(lua, "%s%s", strchr(message, ' ') ? "" : "ERR ", message);
    push_field(lua, "err");
    return 1;
}

static int make_status(lua_State *lua) {
    if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING) {
        return fail(lua, "ERR wrong number or type of arguments", 0);
    }
    push_field(lua, "ok");
    return 1;
}

static int make_digest(lua_State *lua) {
    if (lua_gettop(lua) != 1) return fail(lua, "ERR wrong number of arguments", 1);
    size_t count;
    const char *text = lua_tolstring(lua, 1, &count);
    if (!text) count = 0;
    take_steps(lua, count);
    char digits[41];
    cgrid_lua_digest(text, count, digits);
    lua_pushstring(lua, digits);
    return 1;
}

// `redis.log` and `redis.set_repl`: scripts that say something get no error; nobody listens.
static int say_nothing(lua_State *lua) {
    (void)lua;
    return 0;
}

// `redis.setresp`: the version of the protocol that decides what replies mean.
static int choose_version(lua_State *lua) {
    if (lua_gettop(lua) != 1) return fail(lua, "ERR redis.setresp() requires one argument.", 1);
    lua_Integer version = lua_tointeger(lua, 1);
    if (version != 2 && version != 3) return fail(lua, "ERR RESP version must be 2 or 3.", 1);
    run_of(lua)->speaks_three = version == 3;
    return 0;
}

// Effects are always what is replicated.
static int replicate_effects(lua_State *lua) {
    lua_pushboolean(lua, 1);
    return 1;
}

void open_redis(lua_State *lua) {
    static const luaL_Reg functions[] = {
        {"call", call_raising},
        {"pcall", call_telling},
        {"error_reply", make_error},
        {"status_reply", make_status},
        {"sha1hex", make_digest},
        {"replicate_commands", replicate_effects},
        {"set_repl", say_nothing},
        {"setresp", choose_version},
        {"log", say_nothing},
        {NULL, NULL},
    };
    static const struct {
        const char *name;
        int value;
    } constants[] = {
        {"LOG_DEBUG", 0}, {"LOG_VERBOSE", 1}, {"LOG_NOTICE", 2},   {"LOG_WARNING", 3}, {"REPL_NONE", 0},
        {"REPL_AOF", 1},  {"REPL_SLAVE", 2},  {"REPL_REPLICA", 2}, {"REPL_ALL", 3},
    };
    luaL_register(lua, "redis", functions);
    for (size_t index = 0; index < sizeof constants / sizeof *constants; index++) {
        lua_pushinteger(lua, constants[index].value);
        lua_setfield(lua, -2, constants[index].name);
    }
    const char *version = run_of(lua)->task->redis_version;
    int major = 0, minor = 0, patch = 0;
    sscanf(version, "%d.%d.%d", &major, &minor, &patch);
    lua_pushstring(lua, version);
    lua_setfield(lua, -2, "REDIS_VERSION");
    lua_pushinteger(lua, major << 16 | minor << 8 | patch);
    lua_setfield(lua, -2, "REDIS_VERSION_NUM");
    lua_pop(lua, 1);
}
