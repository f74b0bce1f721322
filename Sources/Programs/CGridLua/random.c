#include "parts.h"

// Lua's own functions use `rand`, which all threads share and which begins alike at every node. Here each run has a
// generator of its own: that of POSIX `lrand48`, so that a seed gives the numbers that it gives in Redis.

static int seed(lua_State *lua) {
    run_of(lua)->random = (uint64_t)(uint32_t)luaL_checkint(lua, 1) << 16 | 0x330E;
    return 0;
}

// From 0 up to, but without, 1.
static double next_fraction(struct run *run) {
    run->random = (run->random * 0x5DEECE66D + 0xB) & 0xFFFFFFFFFFFF;
    return (double)((run->random >> 17) % INT32_MAX) / INT32_MAX;
}

static int draw(lua_State *lua) {
    double fraction = next_fraction(run_of(lua));
    int count = lua_gettop(lua);
    if (count > 2) return luaL_error(lua, "wrong number of arguments");
    if (count) {
        double lowest = count == 2 ? luaL_checkint(lua, 1) : 1, highest = luaL_checkint(lua, count);
        luaL_argcheck(lua, lowest <= highest, count, "interval is empty");
        fraction = lowest + (double)(uint64_t)(fraction * (highest - lowest + 1));
    }
    lua_pushnumber(lua, fraction);
    return 1;
}

void open_random(lua_State *lua) {
    static const luaL_Reg functions[] = {{"random", draw}, {"randomseed", seed}, {NULL, NULL}};
    luaL_register(lua, "math", functions);
    lua_pop(lua, 1);
}
