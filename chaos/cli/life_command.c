/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/cli/life_command.h"

#include <inttypes.h>
#include <uv.h>

#include "chaos/base/os/identity.h"
#include "chaos/base/text/json_get.h"
#include "chaos/cli/verb.h"
#include "chaos/live/status/status.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

enum { HEALTH_MS_MAX = 10000, STOP_MS_MAX = 60000, RESET_MS_MAX = 120000, PAUSE_MS = 5 };

struct arguments {
    struct command_options common;
    struct option_words words;
};

static const struct argp_option options[] = {VERB_OPTIONS, {0}};
static const struct option_slot slots[] = {VERB_SLOTS(struct arguments)};
static const struct option_command health_command = {
    "tidemark health",
    options,
    slots,
    array_len(slots),
    "",
    "Tells whether the cluster has started and is not stopping. Faults, such as a killed Region, "
    "do not change the answer.\v"
    "Exit code: 0 ready, 1 not ready or no cluster, 2 not understood."};
static const struct option_command stop_command = {
    "tidemark stop",
    options,
    slots,
    array_len(slots),
    "",
    "Stops a cluster of `tidemark up`, and waits until its processes have ended and its ports are "
    "free.\v"
    "Exit code: 0 stopped, 1 it still runs after a minute, 2 not understood or no cluster of "
    "`up`."};
static const struct option_command reset_command = {
    "tidemark reset",
    options,
    slots,
    array_len(slots),
    "",
    "Brings a cluster of `tidemark up` back to its baseline, and ends all faults. The baseline is "
    "the data that the cluster held when it became ready, or when the last `tidemark tables load` "
    "ended. All later writes are deleted.\v"
    "Exit code: 0 done, 1 failed, 2 not understood."};

static void render_state(json_t *answer, struct buf *to)
{
    buf_printf(to, "%s\n", json_get_text(answer, "state"));
}

/* False: this is no answer of life_api.c. */
static bool read_harness(json_t *answer, struct process_identity *ret)
{
    const char *state;
    int pid;
    json_int_t ticks;
    if (json_unpack(answer, "{s:s, s:i, s:I}", "state", &state, "pid", &pid, "start_ticks",
                    &ticks) != 0)
        return false;
    *ret = (struct process_identity){pid, (uint64_t)ticks};
    return true;
}

/* NULL: a message has said why. */
static json_t *fetch(const struct command_options *common, const char *method, const char *path,
                     struct process_identity *ret_harness)
{
    json_t *answer = command_fetch(common, method, path, "");
    if (answer == NULL || read_harness(answer, ret_harness))
        return answer;
    json_decref(answer);
    fputs("tidemark: " COMMAND_FOREIGN_ANSWER "\n", stderr);
    return NULL;
}

int life_command_health(int argc, char **argv)
{
    struct arguments arguments = {.common.timeout_ms = HEALTH_MS_MAX};
    struct process_identity harness;
    option_parse(&health_command, argc, argv, &arguments, &arguments.words);
    if (arguments.words.count != 1)
        return terminal_refuse("expected tidemark health [--control URL] [--json]");
    json_t *answer = fetch(&arguments.common, "GET", "/v1/health", &harness);
    if (answer == NULL)
        return EXIT_FAILED; /* Docker reserves the exit code 2 of a health check */
    verb_print(&arguments.common, answer, render_state);
    json_decref(answer);
    return EXIT_DONE;
}

/* For a harness on another machine or in a container. It closes the control API's port last. */
static bool still_answers(const char *control, struct process_identity harness)
{
    const struct command_options quiet = {
        .control = control, .timeout_ms = STOP_MS_MAX, .quiet = true};
    struct process_identity now;
    json_t *answer cleanup(json_release) = command_fetch(&quiet, "GET", "/v1/health", "");
    return read_harness(answer, &now) && now.pid == harness.pid &&
           now.start_ticks == harness.start_ticks;
}

static bool await_end(const char *control, struct process_identity harness)
{
    uint64_t deadline_ns = uv_hrtime() + STOP_MS_MAX * UINT64_C(1000000);
    bool local = identity_runs(harness);
    for (;;) {
        bool runs = local ? identity_runs(harness) : still_answers(control, harness);
        if (uv_hrtime() >= deadline_ns)
            return false;
        if (!runs)
            return true;
        uv_sleep(PAUSE_MS);
    }
}

int life_command_stop(int argc, char **argv)
{
    struct arguments arguments = {0};
    struct process_identity harness;
    option_parse(&stop_command, argc, argv, &arguments, &arguments.words);
    if (arguments.words.count != 1)
        return terminal_refuse("expected tidemark stop [--control URL] [--json]");
    json_t *answer = fetch(&arguments.common, "POST", "/v1/stop", &harness);
    if (answer == NULL)
        return EXIT_USAGE;
    bool ended = await_end(arguments.common.control, harness);
    if (ended) {
        json_object_set_new(answer, "state", json_string("stopped"));
        verb_print(&arguments.common, answer, render_state);
    } else {
        fprintf(stderr, "tidemark: the cluster (process %d) still runs after %d s\n",
                (int)harness.pid, STOP_MS_MAX / 1000);
    }
    json_decref(answer);
    return ended ? EXIT_DONE : EXIT_FAILED;
}

static void render_reset(json_t *answer, struct buf *to)
{
    buf_printf(to,
               "the cluster is reset to its baseline (%" PRIu64
               " ms): it holds what it held after `up` or the last `tables load`\n",
               json_get_whole(answer, "took_ms"));
}

int life_command_reset(int argc, char **argv)
{
    struct arguments arguments = {.common.timeout_ms = RESET_MS_MAX};
    option_parse(&reset_command, argc, argv, &arguments, &arguments.words);
    if (arguments.words.count != 1)
        return terminal_refuse("expected tidemark reset [--control URL] [--json]");
    json_t *answer = command_fetch(&arguments.common, "POST", "/v1/reset", "");
    if (answer == NULL)
        return EXIT_FAILED;
    bool done = json_has_text(answer, "state", "ready");
    if (done)
        verb_print(&arguments.common, answer, render_reset);
    else
        fputs("tidemark: " COMMAND_FOREIGN_ANSWER "\n", stderr);
    json_decref(answer);
    return done ? EXIT_DONE : EXIT_FAILED;
}
