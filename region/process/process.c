/* SPDX-License-Identifier: Apache-2.0 */
/* See process.h. The two programs differ in their names and in core.witness_only, which makes the
 * core hold witnesses and nothing else. */

#include "region/process/process.h"

#include <argp.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "conflict/region_id.h"
#include "net/notify.h"
#include "net/runtime.h"
#include "region/process/admin/lost_list.h"
#include "region/process/base/json_memory.h"
#include "region/process/node.h"
#include "region/process/store/store_engine.h"

/* Its readers are in libc. */
__attribute__((visibility("default"))) const char *argp_program_version;

/* How long a stop waits for PostgreSQL or for copies, beyond drain-ms. */
enum { SERVER_WAIT_MS_MAX = 2000 };

/* Covers the loop, links to peers, four stores or PostgreSQL's sessions, and S3 jobs. A store needs
 * only about six, because LevelDB maps a table file and then closes it. */
enum { OWN_DESCRIPTORS = 88 };

struct process {
    struct loop loop;
    struct config config;
    struct log log;
    struct node *node;
    uint64_t abandon_ns; /* UINT64_MAX: a stop waits until all is written */
};

static void on_ready(void *context)
{
    (void)context;
    puts("ready");
    fflush(stdout);
    notify_ready();
}

static void on_drained(void *context)
{
    struct process *process = context;
    loop_stop(&process->loop);
}

/* A group may wait for a standby, or for space in a second copy, without end, and closing the store
 * would wait with it. Nobody was told that the group is durable, so the process may end as in a
 * crash. */
static _Noreturn void abandon(const struct process *process)
{
    log_line(&process->log, TRACE_WARN, "stopped without waiting for the store's %s",
             process->config.copies ? "copies" : "server");
    _exit(0);
}

/* A spare waits in node_open, before the loop runs. It has nothing to finish. */
static void on_signal_while_opening(int number)
{
    (void)number;
    _exit(0);
}

/* A second signal does not wait. */
static void on_signal(void *context, int number)
{
    (void)number;
    struct process *process = context;
    static bool asked;
    bool may_hang = process->config.store || process->config.copies;
    if (asked && may_hang)
        abandon(process);
    if (asked)
        loop_stop(&process->loop);
    asked = true;
    if (may_hang) {
        uint64_t wait_ms = (uint64_t)process->config.drain_ms + SERVER_WAIT_MS_MAX;
        loop_update_time(&process->loop);
        process->abandon_ns = process->loop.mono_ns + wait_ms * 1000000;
    }
    node_drain(process->node);
}

static void on_round(void *context)
{
    struct process *process = context;
    if (process->loop.mono_ns >= process->abandon_ns)
        abandon(process);
    uint64_t next_ns = node_round(process->node);
    loop_wake_at(&process->loop, next_ns < process->abandon_ns ? next_ns : process->abandon_ns);
    if (node_is_forgotten(process->node))
        loop_stop(&process->loop);
}

static bool run_without_serving(const struct process *process)
{
    char error[1024];
    if (process->config.list_lost)
        return lost_list_run(&process->config, &process->log);
    bool done = store_engine_act(&process->config, &process->log, error, sizeof(error));
    if (!done)
        log_line(&process->log, TRACE_ERROR, "%s", error);
    return done;
}

static void warn(void *context, const char *text)
{
    log_line(context, TRACE_WARN, "%s", text);
}

/* Gives CONTROL two shares: one for the whole POOL of the harness, and one for peers. */
static void budget_descriptors(struct process *process)
{
    descriptors_raise_limit();
    uint32_t limit = (uint32_t)getdtablesize();
    process->loop.descriptors = (struct descriptors){.limit = limit,
                                                     .control_max = 2 * descriptors_share(limit),
                                                     .used[DESCRIPTORS_OWN] = OWN_DESCRIPTORS,
                                                     .warn = warn,
                                                     .context = &process->log};
}

int process_run(int argc, char **argv, bool witness)
{
    runtime_init();
    json_memory_install();
    argp_program_version =
        witness ? "tidemark-witness " TIDEMARK_VERSION : "tidemark-region " TIDEMARK_VERSION;
    struct process process = {.abandon_ns = UINT64_MAX};
    char error[1024] = "";
    if (!(witness ? config_load_witness : config_load)(argc, argv, &process.config, error,
                                                       sizeof(error))) {
        fprintf(stderr, "%s: %s\n", witness ? "tidemark-witness" : "tidemark-region", error);
        return 1;
    }
    process.log = (struct log){STDERR_FILENO, process.config.log_level,
                               region_id_name(process.config.core.region)};
    if (process.config.list_lost || process.config.store_action != STORE_ACTION_NONE) {
        bool done = run_without_serving(&process);
        config_deinit(&process.config);
        return done ? 0 : 1;
    }
    if (process.config.store) {
        signal(SIGTERM, on_signal_while_opening);
        signal(SIGINT, on_signal_while_opening);
    }
    loop_init(&process.loop);
    budget_descriptors(&process);
    struct node_events events = {on_ready, on_drained, &process};
    process.node =
        node_open(&process.loop, &process.config, &process.log, &events, error, sizeof(error));
    if (!process.node) {
        log_line(&process.log, TRACE_ERROR, "%s", error);
        loop_deinit(&process.loop);
        config_deinit(&process.config);
        return 1;
    }
    signal(SIGXFSZ, SIG_IGN); /* a file that may not grow is a full disk, not the end */
    loop_on_signal(&process.loop, on_signal, &process);
    loop_on_round(&process.loop, on_round, &process);
    loop_run(&process.loop);

    log_line(&process.log, TRACE_INFO, "stopped");
    int exit_code = node_is_forgotten(process.node) ? 1 : 0;
    node_close(process.node);
    /* All is written and closed. A thread that waits for a name server can't be interrupted, and
     * both loop_deinit and exit would wait for it. */
    if (process.loop.lookups > 0)
        _exit(exit_code);
    loop_deinit(&process.loop);
    node_free(process.node);
    config_deinit(&process.config);
    return exit_code;
}
