#ifndef CGRID_LUA_PARTS_H
#define CGRID_LUA_PARTS_H

#include "CGridLua.h"

#include <lauxlib.h>
#include <lua.h>
#include <stdint.h>

// A script while it runs.
struct run {
    const cgrid_lua_task *task;
    cgrid_lua_buffer *reply;
    // The reply of the latest command. It is here so that it is freed, however the script ends.
    cgrid_lua_buffer answer;
    size_t memory;
    size_t memory_limit;
    // The nanoseconds that count towards the limit, up to when `began` was read.
    size_t duration;
    // By the clock on the wall, or by that of the processor once the run `is_timed`.
    size_t began;
    int is_timed;
    // By the clock on the wall: before, the time cannot be over.
    size_t next_look;
    // Since the last look at a clock.
    size_t step_count;
    size_t instruction_count;
    size_t weight;
    // The state of `math.random`.
    uint64_t random;
    int outcome;
    // Whether the script has chosen version 3 of the protocol, where nothing is `nil` and not `false`.
    int speaks_three;
    // Whether the script cannot run in the state that its thread keeps, and whether it has changed that state.
    int needs_own_state;
    int has_changed_state;
};

struct run *run_of(lua_State *lua);

// Ends the script: whatever it does to catch this, it is thrown again at its next instruction.
int end_script(lua_State *lua, int outcome);

// Notes that something was done that took some nanoseconds for each step, and ends the script when its time is over. Lua itself looks
// between its instructions, and when it takes memory; what can take long without either has to tell.
void take_steps(lua_State *lua, size_t count);

// Compiles a text and leaves it, or why it is no script, on the stack; returns whether it did.
int load_text(lua_State *lua, const char *text, size_t count, const char *name);

// Whether the function at the top of the stack can change nothing that a later script in the same state would see.
int is_isolated(lua_State *lua);

// A text that grows in memory of Lua, which stands at `place` of the stack.
struct text {
    lua_State *lua;
    int place;
    char *bytes;
    size_t count;
    size_t capacity;
};

void append_bytes(struct text *text, const void *bytes, size_t count);

// The most bytes that a whole number may have; all but the lowest eight are zero.
#define MAXIMUM_WHOLE_SIZE 32

// Appends a whole number of so many bytes, the lowest first or last.
void append_whole(struct text *text, uint64_t number, size_t count, int is_little);

// Returns the lowest eight bytes of a whole number.
uint64_t read_whole(const char *bytes, size_t count, int is_little);

// Appends a number as a program in C keeps it in four or eight bytes.
void append_fraction(struct text *text, double number, size_t count, int is_little);

// Returns a number that is kept in four or eight bytes.
double read_fraction(const char *bytes, size_t count, int is_little);

// Sets up what a script may use, and nothing else.
void open_sandbox(lua_State *lua);

// Opens the table `redis`.
void open_redis(lua_State *lua);

// Opens the table `cjson`.
void open_json(lua_State *lua);

// Opens the table `cmsgpack`.
void open_msgpack(lua_State *lua);

// Opens the table `struct`.
void open_struct(lua_State *lua);

// Replaces the functions of `string` that look for patterns.
void open_patterns(lua_State *lua);

// Replaces `math.random` and `math.randomseed`.
void open_random(lua_State *lua);

// Appends the value at the top of the stack as a reply.
void append_reply(lua_State *lua, struct run *run, int depth);

// Appends an error reply; a line break becomes a space.
void append_error(lua_State *lua, struct run *run, const char *message, size_t count);

#endif
