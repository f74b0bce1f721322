#include "parts.h"

#include <lua-bitop.h>
#include <lualib.h>
#include <stdint.h>
#include <string.h>

// What of Lua's basic library scripts do without: files, the output, and code that was compiled before.
static const char *const missing[] = {"dofile", "loadfile", "load", "newproxy", "print", "getfenv", "setfenv"};

// `loadstring`, for text only.
static int load_string(lua_State *lua) {
    size_t count;
    const char *text = luaL_checklstring(lua, 1, &count);
    if (load_text(lua, text, count, luaL_optstring(lua, 2, text))) return 1;
    lua_pushnil(lua);
    lua_insert(lua, -2);
    return 2;
}

// `pcall`, which tells the message of an error instead of the table in which Redis keeps it.
static int call_protected(lua_State *lua) {
    luaL_checkany(lua, 1);
    int failed = lua_pcall(lua, lua_gettop(lua) - 1, LUA_MULTRET, 0);
    if (failed && lua_istable(lua, -1)) {
        lua_getfield(lua, -1, "err");
        lua_remove(lua, lua_isnil(lua, -1) ? -1 : -2);
    }
    lua_pushboolean(lua, !failed);
    lua_insert(lua, 1);
    return lua_gettop(lua);
}

// `xpcall`, which handles an error after it has ended the function: while an error is thrown, Lua does not look at the time.
static int call_handled(lua_State *lua) {
    luaL_checkany(lua, 2);
    lua_settop(lua, 2);
    lua_pushvalue(lua, 1);
    int failed = lua_pcall(lua, 0, LUA_MULTRET, 0);
    if (failed) {
        lua_pushvalue(lua, 2);
        lua_insert(lua, -2);
        lua_pcall(lua, 1, 1, 0);
    }
    lua_pushboolean(lua, !failed);
    lua_replace(lua, 2);
    return lua_gettop(lua) - 1;
}

// `unpack`. That of Lua 5.1 counts with 32 bits and writes beyond the stack (CVE-2025-46817).
static int unpack(lua_State *lua) {
    luaL_checktype(lua, 1, LUA_TTABLE);
    long long first = luaL_optint(lua, 2, 1);
    long long last = lua_isnoneornil(lua, 3) ? (long long)lua_objlen(lua, 1) : luaL_checkint(lua, 3);
    if (first > last) return 0;
    long long count = last - first + 1;
    if (count > LUAI_MAXCSTACK || !lua_checkstack(lua, (int)count)) {
        return luaL_error(lua, "too many results to unpack");
    }
    for (long long index = first; index <= last; index++) lua_rawgeti(lua, 1, (int)index);
    return (int)count;
}

// `string.rep`, which copies as much at a time as there is; that of Lua takes seconds for what the memory permits.
static int repeat_text(lua_State *lua) {
    size_t count;
    const char *text = luaL_checklstring(lua, 1, &count);
    long long times = luaL_checkinteger(lua, 2);
    if (times <= 0 || !count) {
        lua_pushliteral(lua, "");
        return 1;
    }
    if ((size_t)times > run_of(lua)->memory_limit / count) return end_script(lua, CGRID_LUA_TOO_BIG);
    size_t total = count * (size_t)times;
    char *repeated = lua_newuserdata(lua, total);
    memcpy(repeated, text, count);
    for (size_t done = count; done < total; done *= 2) {
        memcpy(repeated + done, repeated, done < total - done ? done : total - done);
    }
    lua_pushlstring(lua, repeated, total);
    return 1;
}

static int is_less(lua_State *lua) {
    take_steps(lua, 20 + (lua_type(lua, 1) == LUA_TSTRING ? lua_objlen(lua, 1) / 16 : 0));
    lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
    return 1;
}

// `table.sort`, whose upvalue is that of Lua. This one compares by a function that tells how long that takes.
static int sort(lua_State *lua) {
    if (lua_gettop(lua) && lua_isnoneornil(lua, 2)) {
        lua_settop(lua, 1);
        lua_pushcfunction(lua, is_less);
    }
    return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

// Does what its upvalue does, and tells that it may take long.
static int call_slow(lua_State *lua) {
    take_steps(lua, 1000);
    return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

// `table.insert`. That of Lua moves everything from a position on, also what is not there.
static int insert(lua_State *lua) {
    luaL_argcheck(lua, lua_gettop(lua) != 3 || luaL_checkint(lua, 2) >= 0, 2, "position is negative");
    return call_slow(lua);
}

// `bit.tohex`, for which a width of nil is the default. That of LuaBitOp 1.0.2 negates a width of -2³¹ and writes
// beyond its buffer (CVE-2024-31449).
static int spell_hexadecimal(lua_State *lua) {
    luaL_checknumber(lua, 1);
    if (lua_isnoneornil(lua, 2)) {
        lua_settop(lua, 1);
    } else {
        // The width as the library will read it: rounded, and modulo 2³².
        double shifted = luaL_checknumber(lua, 2) + 0x1.8p52;
        uint64_t bits;
        memcpy(&bits, &shifted, sizeof bits);
        int32_t width = (int32_t)(uint32_t)bits;
        lua_pushinteger(lua, width < -8 ? -8 : width);
        lua_replace(lua, 2);
    }
    return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

// Puts `function` in the place of one of a library, which becomes its upvalue.
static void replace(lua_State *lua, const char *library, const char *name, lua_CFunction function) {
    lua_getglobal(lua, library);
    lua_getfield(lua, -1, name);
    lua_pushcclosure(lua, function, 1);
    lua_setfield(lua, -2, name);
    lua_pop(lua, 1);
}

static int refuse_reading(lua_State *lua) {
    return luaL_error(
        lua, "Script attempted to access nonexistent global variable '%s'", lua_tostring(lua, 2));
}

static int refuse_writing(lua_State *lua) { return luaL_error(lua, "Attempt to modify a readonly table"); }

static void open(lua_State *lua, lua_CFunction library, const char *name) {
    lua_pushcfunction(lua, library);
    lua_pushstring(lua, name);
    lua_call(lua, 1, 0);
}

void open_sandbox(lua_State *lua) {
    open(lua, luaopen_base, "");
    open(lua, luaopen_table, LUA_TABLIBNAME);
    open(lua, luaopen_string, LUA_STRLIBNAME);
    open(lua, luaopen_math, LUA_MATHLIBNAME);
    open_patterns(lua);
    open_random(lua);
    open_json(lua);
    open_msgpack(lua);
    open_struct(lua);
    open(lua, luaopen_bit, "bit");
    open_redis(lua);
    for (size_t index = 0; index < sizeof missing / sizeof *missing; index++) {
        lua_pushnil(lua);
        lua_setglobal(lua, missing[index]);
    }
    replace(lua, LUA_STRLIBNAME, "rep", repeat_text);
    replace(lua, LUA_TABLIBNAME, "sort", sort);
    replace(lua, LUA_TABLIBNAME, "insert", insert);
    replace(lua, LUA_TABLIBNAME, "remove", call_slow);
    replace(lua, "bit", "tohex", spell_hexadecimal);
    replace(lua, "_G", "collectgarbage", call_slow);
    lua_register(lua, "loadstring", load_string);
    lua_register(lua, "pcall", call_protected);
    lua_register(lua, "xpcall", call_handled);
    lua_register(lua, "unpack", unpack);

    // A variable that is not local is a mistake: nothing outlives the script.
    lua_createtable(lua, 0, 2);
    lua_pushcfunction(lua, refuse_reading);
    lua_setfield(lua, -2, "__index");
    lua_pushcfunction(lua, refuse_writing);
    lua_setfield(lua, -2, "__newindex");
    lua_setmetatable(lua, LUA_GLOBALSINDEX);
}
