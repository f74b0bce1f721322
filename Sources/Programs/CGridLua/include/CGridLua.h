// Runs the scripts of EVAL.
//
// Swift cannot call Lua itself: an error of Lua, of which want of memory is one, jumps over the frames of whoever called it. So
// everything that Lua does happens in here, and replies pass as the bytes of the Redis protocol.
#ifndef CGRID_LUA_H
#define CGRID_LUA_H

#include <stddef.h>

typedef struct {
    const unsigned char *bytes;
    size_t count;
} cgrid_lua_text;

// Bytes that somebody appends to; begins with zeros, ends with `cgrid_lua_free`.
typedef struct {
    unsigned char *bytes;
    size_t count;
    size_t capacity;
} cgrid_lua_buffer;

// Returns 0 when there is no memory; nothing was appended then.
int cgrid_lua_append(cgrid_lua_buffer *buffer, const void *bytes, size_t count);

void cgrid_lua_free(cgrid_lua_buffer *buffer);

// Carries a command out and appends its reply, in version 2 of the protocol unless `speaks_three`. Returns 0 to end the
// script at once. Sets `weight` to how many keys the commands of this run count as.
typedef int (*cgrid_lua_command)(
    void *context, const cgrid_lua_text *arguments, size_t count, int speaks_three, size_t *weight,
    cgrid_lua_buffer *reply);

enum { CGRID_LUA_NUMBER_ROOM = 32 };

// Writes a number as Redis does into `CGRID_LUA_NUMBER_ROOM` bytes, and returns how many it took.
typedef size_t (*cgrid_lua_spelling)(double number, char *digits);

typedef struct {
    cgrid_lua_text script;
    // The digest of the script in hexadecimal digits, by which it is kept compiled.
    cgrid_lua_text digest;
    const cgrid_lua_text *keys;
    size_t key_count;
    const cgrid_lua_text *arguments;
    size_t argument_count;
    // For `math.random`, unless the script sets one.
    unsigned long long seed;
    // Of the reply: 2 or 3.
    int protocol_version;
    // Of Redis, as scripts are told: three numbers with points between them.
    const char *redis_version;
    int time_limit_in_milliseconds;
    // What a script may take, its reply included, or zero for `CGRID_LUA_MEMORY_LIMIT`. It must exceed what a kept state holds.
    size_t memory_limit;
    cgrid_lua_spelling spell;
    cgrid_lua_command command;
    void *context;
} cgrid_lua_task;

enum {
    // How many instructions of the machine of Lua one run of a script may take: the same on every computer.
    CGRID_LUA_INSTRUCTION_LIMIT = 5000000,
    // How much processor time a command may take for scripts by default: meanwhile the other clients of its loop wait.
    CGRID_LUA_TIME_LIMIT_IN_MILLISECONDS = 100,
    // So much of it does not count for each key that a run uses: like MGET, a script may take time by the number of its keys.
    CGRID_LUA_FREE_NANOSECONDS_PER_KEY = 10000,
    // How much memory a script may take, its reply included.
    CGRID_LUA_MEMORY_LIMIT = 64 << 20,
};

enum {
    CGRID_LUA_REPLIED,
    // `command` has ended the script.
    CGRID_LUA_ENDED,
    // A limit has; the reply says so.
    CGRID_LUA_TOO_LONG,
    CGRID_LUA_TOO_BIG,
    CGRID_LUA_TOO_BUSY,
};

// Runs a script and appends its reply, or its error, to `reply`. One that can leave nothing behind is compiled once for each thread,
// and shares a state with its like; any other gets a state of its own each time. Adds the nanoseconds that it took to
// `duration`; those that are there before count towards the limit.
int cgrid_lua_run(const cgrid_lua_task *task, size_t *duration, cgrid_lua_buffer *reply);

// Appends the reason why a text is no script, or nothing.
void cgrid_lua_check(cgrid_lua_text script, cgrid_lua_buffer *problem);

// Writes the SHA-1 digest in 40 hexadecimal digits and a zero.
void cgrid_lua_digest(const void *bytes, size_t count, char digits[41]);

#endif
