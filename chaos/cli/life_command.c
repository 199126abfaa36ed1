/* SPDX-License-Identifier: Apache-2.0 */
/* `tidemark health`, `tidemark stop` and `tidemark reset` ask for the state of the whole cluster,
 * end it, and bring it back to its baseline. */

#include <uv.h>

#include "chaos/base/os/identity.h"
#include "chaos/base/text/json_get.h"
#include "chaos/cli/command_table.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

enum { HEALTH_MS_MAX = 10000, STOP_MS_MAX = 60000, RESET_MS_MAX = 120000, PAUSE_MS = 5 };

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
static json_t *fetch(const struct command_request *request, const char *method, const char *path,
                     struct process_identity *ret_harness)
{
    json_t *answer = command_fetch(request, method, path, "");
    if (answer == NULL || read_harness(answer, ret_harness))
        return answer;
    json_decref(answer);
    terminal_refuse(REFUSAL_FOREIGN_RESPONSE, COMMAND_FOREIGN_ANSWER);
    return NULL;
}

int health_command(struct invocation *invocation)
{
    invocation->request.timeout_ms = HEALTH_MS_MAX;
    struct process_identity harness;
    if (invocation->words.count != 1)
        return terminal_refuse(REFUSAL_BAD_USAGE,
                               "expected tidemark health [--control URL] [--json]");
    json_t *answer cleanup(json_release) =
        fetch(&invocation->request, "GET", "/v1/health", &harness);
    if (answer == NULL)
        return EXIT_FAILED; /* Docker reserves the exit code 2 of a health check */
    command_print(invocation, answer, NULL);
    return EXIT_DONE;
}

/* For a harness on another machine or in a container. It closes the control API's port last. */
static bool still_answers(const char *control, struct process_identity harness)
{
    const struct command_request quiet = {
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

int stop_command(struct invocation *invocation)
{
    struct process_identity harness;
    if (invocation->words.count != 1)
        return terminal_refuse(REFUSAL_BAD_USAGE,
                               "expected tidemark stop [--control URL] [--json]");
    json_t *answer cleanup(json_release) =
        fetch(&invocation->request, "POST", "/v1/stop", &harness);
    if (answer == NULL)
        return EXIT_USAGE;
    bool ended = await_end(invocation->request.control, harness);
    if (ended) {
        json_object_set_new(answer, "state", json_string("stopped"));
        command_print(invocation, answer, NULL);
    } else {
        terminal_refuse(REFUSAL_TIMED_OUT, "the cluster (process %d) still runs after %d s",
                        (int)harness.pid, STOP_MS_MAX / 1000);
    }
    return ended ? EXIT_DONE : EXIT_FAILED;
}

int reset_command(struct invocation *invocation)
{
    invocation->request.timeout_ms = RESET_MS_MAX;
    if (invocation->words.count != 1)
        return terminal_refuse(REFUSAL_BAD_USAGE,
                               "expected tidemark reset [--control URL] [--json]");
    json_t *answer cleanup(json_release) =
        command_fetch(&invocation->request, "POST", "/v1/reset", "");
    if (answer == NULL)
        return EXIT_FAILED;
    bool done = json_has_text(answer, "state", "ready");
    if (done)
        command_print(invocation, answer, NULL);
    else
        terminal_refuse(REFUSAL_FOREIGN_RESPONSE, COMMAND_FOREIGN_ANSWER);
    return done ? EXIT_DONE : EXIT_FAILED;
}
