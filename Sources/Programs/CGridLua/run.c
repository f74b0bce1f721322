#include "parts.h"

#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

// After so many instructions of the machine of Lua it is looked at how long they took: about a microsecond, or much longer when
// each of them moves many bytes.
#define INSTRUCTIONS_PER_LOOK 100

// The same for steps in C.
#define STEPS_PER_LOOK 1000

// So much of a text is compiled at a time.
#define BYTES_PER_LOOK 256

// It takes a system call to read the clock of the processor. So the beginning of a run counts by the clock on the wall, up to so many
// nanoseconds.
#define UNTIMED_DURATION 1000000

// The state that a thread keeps ends when it has more memory, and takes no longer script.
#define KEPT_MEMORY (4 << 20)
#define KEPT_SCRIPT_SIZE (64 << 10)

// Where the registry keeps `describe_error`.
#define HANDLER_INDEX 1

static size_t time_limit(const cgrid_lua_task *task) { return (size_t)task->time_limit_in_milliseconds * 1000000; }

struct run *run_of(lua_State *lua) {
    void *run;
    lua_getallocf(lua, &run);
    return run;
}

static size_t nanoseconds(clockid_t clock) {
    struct timespec now = {0};
    clock_gettime(clock, &now);
    return (size_t)now.tv_sec * 1000000000 + (size_t)now.tv_nsec;
}

// The processor time of this thread: what others do on a busy machine does not count.
static size_t processor_time(void) { return nanoseconds(CLOCK_THREAD_CPUTIME_ID); }

static size_t without_free_time(const struct run *run, size_t duration) {
    size_t free_time = run->weight * CGRID_LUA_FREE_NANOSECONDS_PER_KEY;
    return duration > free_time ? duration - free_time : 0;
}

// The time that has been used at `now`, by the clock on the wall.
static size_t duration_at(const struct run *run, size_t now) {
    if (run->is_timed) return run->duration + processor_time() - run->began;
    return run->duration + (now - run->began < UNTIMED_DURATION ? now - run->began : UNTIMED_DURATION);
}

static int has_to_end(struct run *run, size_t step_count) {
    run->step_count += step_count;
    if (run->step_count < STEPS_PER_LOOK || run->outcome != CGRID_LUA_REPLIED) {
        return run->outcome != CGRID_LUA_REPLIED;
    }
    run->step_count = 0;
    // It is much cheaper to ask how late it is, and the time of the processor passes no faster.
    size_t now = nanoseconds(CLOCK_MONOTONIC);
    if (now < run->next_look) return 0;
    size_t duration = duration_at(run, now);
    if (!run->is_timed) {
        run->duration = duration;
        run->began = processor_time();
        run->is_timed = 1;
    }
    duration = without_free_time(run, duration);
    if (duration > time_limit(run->task)) {
        run->outcome = CGRID_LUA_TOO_LONG;
        return 1;
    }
    run->next_look = now + time_limit(run->task) - duration;
    return 0;
}

// An allocator of Lua: `new_size` of 0 frees, and shrinking never fails.
static void *allocate(void *context, void *old, size_t old_size, size_t new_size) {
    struct run *run = context;
    if (!new_size) {
        run->memory -= old_size;
        free(old);
        return NULL;
    }
    if (new_size > old_size) {
        if (new_size - old_size > run->memory_limit - run->memory) return NULL;
        // Texts can be chosen so that Lua takes long to find out that it does not have one yet.
        if (has_to_end(run, 50 + new_size / 16)) return NULL;
    }
    void *new = realloc(old, new_size);
    if (new) run->memory += new_size - old_size;
    return new;
}

int end_script(lua_State *lua, int outcome) {
    run_of(lua)->outcome = outcome;
    return luaL_error(lua, "the script has to end");
}

void take_steps(lua_State *lua, size_t count) {
    struct run *run = run_of(lua);
    if (has_to_end(run, count)) end_script(lua, run->outcome);
}

static void look(lua_State *lua, lua_Debug *activation) {
    (void)activation;
    struct run *run = run_of(lua);
    run->instruction_count += INSTRUCTIONS_PER_LOOK;
    if (run->instruction_count > CGRID_LUA_INSTRUCTION_LIMIT && run->outcome == CGRID_LUA_REPLIED) {
        run->outcome = CGRID_LUA_TOO_BUSY;
    }
    take_steps(lua, STEPS_PER_LOOK);
}

// Gives Lua the next part of a text: some need a long time for each of their words.
static const char *read_part(lua_State *lua, void *context, size_t *count) {
    cgrid_lua_text *rest = context;
    take_steps(lua, STEPS_PER_LOOK);
    const char *part = (const char *)rest->bytes;
    *count = rest->count < BYTES_PER_LOOK ? rest->count : BYTES_PER_LOOK;
    rest->bytes += *count;
    rest->count -= *count;
    return part;
}

int load_text(lua_State *lua, const char *text, size_t count, const char *name) {
    // Lua trusts what was compiled before, and can be made to write anywhere by it.
    if (count && text[0] == LUA_SIGNATURE[0]) {
        lua_pushliteral(lua, "user_script:1: unexpected symbol near 'char(27)'");
        return 0;
    }
    cgrid_lua_text rest = {(const unsigned char *)text, count};
    // The compiler of Lua 5.1 uses the name of the text without keeping the collector from it (CVE-2025-49844).
    lua_gc(lua, LUA_GCSTOP, 0);
    int status = lua_load(lua, read_part, &rest, name);
    lua_gc(lua, LUA_GCRESTART, 0);
    return status == 0;
}

static int load_script(lua_State *lua, cgrid_lua_text script) {
    return load_text(lua, (const char *)script.bytes, script.count, "@user_script");
}

// Makes a table of an error: its message, and the line where it came up.
static int describe_error(lua_State *lua) {
    lua_settop(lua, 1);
    if (!lua_istable(lua, 1)) {
        lua_createtable(lua, 0, 2);
        const char *message = lua_tostring(lua, 1);
        lua_pushfstring(lua, "ERR %s", message ? message : "nil");
        lua_setfield(lua, -2, "err");
    }
    lua_Debug activation;
    int level = 1;
    while (lua_getstack(lua, level, &activation) && lua_getinfo(lua, "Sl", &activation)) {
        if (activation.currentline > 0) {
            lua_pushinteger(lua, activation.currentline);
            lua_setfield(lua, -2, "line");
            break;
        }
        level++;
    }
    return 1;
}

static void push_digest(lua_State *lua, const struct run *run) {
    lua_pushlstring(lua, (const char *)run->task->digest.bytes, run->task->digest.count);
}

static void push_texts(lua_State *lua, const char *name, const cgrid_lua_text *texts, size_t count) {
    lua_createtable(lua, (int)count, 0);
    for (size_t index = 0; index < count; index++) {
        lua_pushlstring(lua, (const char *)texts[index].bytes, texts[index].count);
        lua_rawseti(lua, -2, (int)index + 1);
    }
    lua_setglobal(lua, name);
}

// Appends the error at the top of the stack, as Redis words it.
static void append_failure(lua_State *lua, struct run *run) {
    lua_getfield(lua, -1, "err");
    lua_getfield(lua, -2, "line");
    const char *message = lua_tostring(lua, -2);
    const char *line = lua_tostring(lua, -1);
    push_digest(lua, run);
    lua_pushfstring(
        lua, "%s script: %s, on @user_script:%s.", message ? message : "ERR unknown error",
        lua_tostring(lua, -1), line ? line : "0");
    size_t count;
    const char *text = lua_tolstring(lua, -1, &count);
    append_error(lua, run, text, count);
}

// Calls the script at the top of the stack, with `describe_error` below it, and appends its reply.
static int call_script(lua_State *lua, struct run *run) {
    lua_sethook(lua, look, LUA_MASKCOUNT, INSTRUCTIONS_PER_LOOK);
    int status = lua_pcall(lua, 0, 1, -2);
    lua_sethook(lua, NULL, 0, 0);
    if (run->outcome != CGRID_LUA_REPLIED) return 0;
    // Handlers of errors do not run when memory is short.
    if (status == LUA_ERRMEM || status == LUA_ERRERR) return lua_error(lua);
    if (status) append_failure(lua, run); else append_reply(lua, run, 0);
    return 0;
}

static void set_arguments(lua_State *lua, const cgrid_lua_task *task) {
    push_texts(lua, "KEYS", task->keys, task->key_count);
    push_texts(lua, "ARGV", task->arguments, task->argument_count);
}

static int open_protected(lua_State *lua) {
    // Until a script is compiled there is hardly anything to collect.
    lua_gc(lua, LUA_GCSTOP, 0);
    set_arguments(lua, &(cgrid_lua_task){0});
    open_sandbox(lua);
    lua_pushcfunction(lua, describe_error);
    lua_rawseti(lua, LUA_REGISTRYINDEX, HANDLER_INDEX);
    return 0;
}

static int run_protected(lua_State *lua) {
    struct run *run = run_of(lua);
    open_protected(lua);
    set_arguments(lua, run->task);
    lua_rawgeti(lua, LUA_REGISTRYINDEX, HANDLER_INDEX);
    if (load_script(lua, run->task->script)) return call_script(lua, run);
    lua_pushfstring(lua, "ERR Error compiling script (new function): %s", lua_tostring(lua, -1));
    size_t count;
    const char *text = lua_tolstring(lua, -1, &count);
    append_error(lua, run, text, count);
    return 0;
}

// The registry has each script under its digest: compiled, or `false` if it needs a state of its own.
static int run_kept_protected(lua_State *lua) {
    struct run *run = run_of(lua);
    lua_rawgeti(lua, LUA_REGISTRYINDEX, HANDLER_INDEX);
    push_digest(lua, run);
    lua_rawget(lua, LUA_REGISTRYINDEX);
    if (lua_isnil(lua, -1)) {
        lua_pop(lua, 1);
        if (!load_script(lua, run->task->script) || !is_isolated(lua)) {
            if (run->outcome != CGRID_LUA_REPLIED) return 0;
            lua_pop(lua, 1);
            lua_pushboolean(lua, 0);
        }
        push_digest(lua, run);
        lua_pushvalue(lua, -2);
        lua_rawset(lua, LUA_REGISTRYINDEX);
    }
    run->needs_own_state = !lua_isfunction(lua, -1);
    if (run->needs_own_state) return 0;
    set_arguments(lua, run->task);
    return call_script(lua, run);
}

// Makes the limit that has ended a script its reply.
static void name_limit(struct run *run, int limit, const char *unit) {
    char text[80];
    int count = snprintf(text, sizeof text, "the script used more than %d %s", limit, unit);
    run->reply->count = 0;
    // Without memory for that, the reply is empty.
    cgrid_lua_append(run->reply, text, (size_t)count);
}

// Returns whether `body` came to its end; if not, a limit was reached.
static int call_limited(lua_State *lua, struct run *run, lua_CFunction body) {
    int has_failed = !lua || lua_cpcall(lua, body, run);
    if (has_failed && run->outcome == CGRID_LUA_REPLIED) run->outcome = CGRID_LUA_TOO_BIG;
    return !has_failed;
}

static void run_in_own_state(struct run *run, lua_CFunction body) {
    run->memory = 0;
    lua_State *lua = lua_newstate(allocate, run);
    call_limited(lua, run, body);
    if (lua) lua_close(lua);
}

// The state that a thread keeps for scripts which leave nothing behind.
struct kept_state {
    lua_State *lua;
    size_t memory;
    char redis_version[64];
};

static pthread_key_t kept_key;
static int has_kept_key;

static void close_kept(struct kept_state *kept) {
    if (!kept->lua) return;
    const cgrid_lua_task task = {0};
    struct run run = {.task = &task, .memory = kept->memory, .memory_limit = CGRID_LUA_MEMORY_LIMIT};
    lua_setallocf(kept->lua, allocate, &run);
    lua_close(kept->lua);
    *kept = (struct kept_state){0};
}

static void end_kept(void *kept) {
    close_kept(kept);
    free(kept);
}

static void make_kept_key(void) { has_kept_key = !pthread_key_create(&kept_key, end_kept); }

// NULL if the thread can keep none.
static struct kept_state *kept_state(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, make_kept_key);
    if (!has_kept_key) return NULL;
    struct kept_state *kept = pthread_getspecific(kept_key);
    if (kept) return kept;
    kept = calloc(1, sizeof *kept);
    if (!kept || !pthread_setspecific(kept_key, kept)) return kept;
    free(kept);
    return NULL;
}

// Returns 0, having run nothing, when the script needs a state of its own.
static int run_in_kept_state(struct run *run) {
    struct kept_state *kept = kept_state();
    if (!kept || run->task->script.count > KEPT_SCRIPT_SIZE) return 0;
    if (strcmp(kept->redis_version, run->task->redis_version)) close_kept(kept);
    run->memory = kept->memory;
    int is_sound = 1;
    if (kept->lua) {
        lua_setallocf(kept->lua, allocate, run);
    } else {
        snprintf(kept->redis_version, sizeof kept->redis_version, "%s", run->task->redis_version);
        kept->lua = lua_newstate(allocate, run);
        is_sound = call_limited(kept->lua, run, open_protected);
    }
    is_sound = is_sound && call_limited(kept->lua, run, run_kept_protected);
    kept->memory = run->memory;
    int is_within_limits = run->outcome == CGRID_LUA_REPLIED || run->outcome == CGRID_LUA_ENDED;
    if (!is_sound || !is_within_limits || run->has_changed_state || run->memory > KEPT_MEMORY) close_kept(kept);
    return !run->needs_own_state;
}

static struct run begin_run(const cgrid_lua_task *task, size_t duration, cgrid_lua_buffer *reply) {
    size_t now = nanoseconds(CLOCK_MONOTONIC);
    return (struct run){
        .task = task, .reply = reply, .duration = duration, .began = now, .random = task->seed,
        .memory_limit = task->memory_limit > KEPT_MEMORY ? task->memory_limit : CGRID_LUA_MEMORY_LIMIT,
        .next_look = now + (duration < time_limit(task) ? UNTIMED_DURATION : 0)};
}

// Returns how a run ended, and appends the reason if it was a limit.
static int end_run(struct run *run) {
    cgrid_lua_free(&run->answer);
    if (run->outcome == CGRID_LUA_TOO_LONG) name_limit(run, run->task->time_limit_in_milliseconds, "milliseconds");
    if (run->outcome == CGRID_LUA_TOO_BIG) name_limit(run, (int)run->memory_limit, "bytes of memory");
    if (run->outcome == CGRID_LUA_TOO_BUSY) name_limit(run, CGRID_LUA_INSTRUCTION_LIMIT, "instructions");
    return run->outcome;
}

int cgrid_lua_run(const cgrid_lua_task *task, size_t *duration, cgrid_lua_buffer *reply) {
    struct run run = begin_run(task, *duration, reply);
    if (!run_in_kept_state(&run)) run_in_own_state(&run, run_protected);
    *duration = without_free_time(&run, duration_at(&run, nanoseconds(CLOCK_MONOTONIC)));
    return end_run(&run);
}

static int check_protected(lua_State *lua) {
    struct run *run = lua_touserdata(lua, 1);
    if (load_script(lua, run->task->script)) return 0;
    size_t count;
    const char *text = lua_tolstring(lua, -1, &count);
    cgrid_lua_append(run->reply, text, count);
    return 0;
}

void cgrid_lua_check(cgrid_lua_text script, cgrid_lua_buffer *problem) {
    const cgrid_lua_task task = {.script = script, .time_limit_in_milliseconds = CGRID_LUA_TIME_LIMIT_IN_MILLISECONDS};
    struct run run = begin_run(&task, 0, problem);
    run_in_own_state(&run, check_protected);
    end_run(&run);
}
