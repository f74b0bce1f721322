#include "json.h"

#include <limits.h>

// `cjson`, with the texts and errors of the library of that name. That one keeps memory outside of Lua, loses it when a script ends
// in between, and writes beyond it when a text gets too long (CVE-2022-24834).

static const struct option {
    int standard;
    int minimum;
    // 0 for what is true or false.
    int maximum;
} known_options[OPTION_COUNT] = {
    [SPARSE_IS_OBJECT] = {0, 0, 0},
    [SPARSE_RATIO] = {2, 0, INT_MAX},
    [SPARSE_COUNT] = {10, 0, INT_MAX},
    [ENCODING_DEPTH] = {1000, 1, INT_MAX},
    [DECODING_DEPTH] = {1000, 1, INT_MAX},
    [DIGIT_COUNT] = {14, 1, 14},
    [ENCODES_NAN] = {0, 0, 0},
    [DECODES_NAN] = {1, 0, 0},
    // There is none to be kept.
    [KEEPS_BUFFER] = {1, 0, 0},
};

// Changes as many options as the third upvalue says, from that on which the second one names; returns what they are.
static int choose(lua_State *lua) {
    int first = (int)lua_tointeger(lua, lua_upvalueindex(2)), count = (int)lua_tointeger(lua, lua_upvalueindex(3));
    int *options = lua_touserdata(lua, lua_upvalueindex(1));
    luaL_argcheck(lua, lua_gettop(lua) <= count, count + 1, "found too many arguments");
    lua_settop(lua, count);
    run_of(lua)->has_changed_state = 1;
    for (int index = 1; index <= count; index++) {
        const struct option *known = &known_options[first + index - 1];
        int *value = &options[first + index - 1];
        if (!known->maximum) {
            if (!lua_isnil(lua, index)) *value = lua_toboolean(lua, index);
            lua_pushboolean(lua, *value);
            continue;
        }
        int chosen = luaL_optint(lua, index, *value);
        luaL_argcheck(lua, known->minimum <= chosen && chosen <= known->maximum, index, "is out of range");
        *value = chosen;
        lua_pushinteger(lua, chosen);
    }
    return count;
}

void open_json(lua_State *lua) {
    static const struct {
        const char *name;
        lua_CFunction function;
        int first_option;
        int option_count;
    } functions[] = {
        {"encode", encode_json, 0, 0},
        {"decode", decode_json, 0, 0},
        {"encode_sparse_array", choose, SPARSE_IS_OBJECT, 3},
        {"encode_max_depth", choose, ENCODING_DEPTH, 1},
        {"decode_max_depth", choose, DECODING_DEPTH, 1},
        {"encode_number_precision", choose, DIGIT_COUNT, 1},
        {"encode_invalid_numbers", choose, ENCODES_NAN, 1},
        {"decode_invalid_numbers", choose, DECODES_NAN, 1},
        {"encode_keep_buffer", choose, KEEPS_BUFFER, 1},
    };
    lua_newtable(lua);
    int *options = lua_newuserdata(lua, OPTION_COUNT * sizeof *options);
    for (int option = 0; option < OPTION_COUNT; option++) options[option] = known_options[option].standard;
    for (size_t index = 0; index < sizeof functions / sizeof *functions; index++) {
        lua_pushvalue(lua, -1);
        lua_pushinteger(lua, functions[index].first_option);
        lua_pushinteger(lua, functions[index].option_count);
        lua_pushcclosure(lua, functions[index].function, 3);
        lua_setfield(lua, -3, functions[index].name);
    }
    lua_pop(lua, 1);
    lua_pushlightuserdata(lua, NULL);
    lua_setfield(lua, -2, "null");
    lua_setglobal(lua, "cjson");
}
