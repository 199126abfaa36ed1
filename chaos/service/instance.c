/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps one copy of the service in the state that its Region, commands and faults want. A copy that
 * the user runs has the same states, but they change only the switch's way to it. */

#include <errno.h>
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/base/os/network.h"
#include "chaos/base/os/program_output.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/text_output.h"
#include "chaos/service/instances_internal.h"
#include "chaos/workload/exec.h"
#include "conflict/base/alloc.h"

enum { PROBE_MS = 20, TELL_FIRST_MS = 5000, TELL_AGAIN_MS = 15000 };
enum { PORT_LOW = 61000, PORT_COUNT = 4500 }; /* above the ports that Linux hands out */

/* ---- Its port ---- */

static int bind_port(int type, uint16_t port)
{
    const struct sockaddr_in any = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);
    if (fd >= 0 && bind(fd, (const struct sockaddr *)&any, sizeof(any)) == 0)
        return fd;
    file_close(&fd);
    return -1;
}

/* Not every server can bind a port that address_hold keeps. So the port is only seen to be free,
 * and the UDP port of the same number keeps other clusters from choosing it. */
static bool claim_port(struct stack *stack)
{
    for (uint64_t i = 0, first = uv_hrtime() / 1000; i < PORT_COUNT; i++) {
        uint16_t port = (uint16_t)(PORT_LOW + (first + i) % PORT_COUNT);
        int claim = bind_port(SOCK_DGRAM, port);
        int trial cleanup(file_close) = claim < 0 ? -1 : bind_port(SOCK_STREAM, port);
        if (trial >= 0) {
            stack->port_claim = claim;
            snprintf(stack->address, sizeof(stack->address), "127.0.0.1:%u", port);
            return true;
        }
        file_close(&claim);
    }
    return false;
}

/* The sandbox has opened its own ports in the copy's network already. */
static bool take_fixed_port(struct stack *stack, struct buf *error)
{
    const struct address address = {"127.0.0.1", (uint16_t)stack->stacks->settings->port};
    address_print(&address, stack->address);
    return !network_has_listener(stack->network, &(struct address){"0.0.0.0", address.port}) ||
           text_fail(error,
                     "the service's port %u is taken in the sandbox, by the cluster or by "
                     "--allow-port: give that server another port",
                     address.port);
}

static bool choose_port(struct stack *stack, struct buf *error)
{
    if (stack->stacks->settings->port != 0)
        return take_fixed_port(stack, error);
    return claim_port(stack) || text_fail(error, "no port is free for the service in %s: %s",
                                          stack->region->name, strerror(errno));
}

bool copy_init(struct stack *stack, struct buf *error)
{
    const struct stacks *stacks = stack->stacks;
    const char *name = stack->region->name,
               *given = stacks->settings->addresses[stack_index(stack)];
    stack->port_claim = -1;
    stack->external = given != NULL;
    if (!stack->external && stacks->config.networks != NULL)
        stack->network = &stacks->config.networks[stack_index(stack)];
    if (stack->external)
        snprintf(stack->address, sizeof(stack->address), "%s", given);
    else if (!choose_port(stack, error))
        return false;
    else
        unlink(stack->log = text_new(SERVICE_LOG_FORMAT, stacks->config.directory, name));
    snprintf(stack->mark, sizeof(stack->mark), "x-tidemark-region: %s\r\n", name);
    struct socket_source *sockets = stack->network != NULL ? &stack->network->sockets : NULL;
    stack->target = (struct relay_target){stack->address, stack->mark, RELAY_CUT, sockets};
    stack->client = client_new(
        stacks->loop, &(struct client_config){.address = stack->address, .sockets = sockets});
    return true;
}

void copy_deinit(struct stack *stack)
{
    client_free(stack->client);
    file_close(&stack->port_claim);
    free(stack->log);
    free(stack->failure);
}

/* ---- Its state ---- */

static void on_start_timer(uv_timer_t *timer);

/* A paused process of ours still gets requests, and carries them out late. */
static void enter(struct stack *stack, enum copy_state state)
{
    if (state == COPY_PAUSED || stack->state == COPY_PAUSED)
        *(state == COPY_PAUSED ? &stack->paused_ns : &stack->resumed_ns) = uv_hrtime();
    stack->state = state;
    stack->failing = state == COPY_DEAD || state == COPY_PAUSED;
    relay_set_way(stack->stacks->relay, &stack->target,
                  state == COPY_DEAD                        ? RELAY_CUT
                  : state == COPY_PAUSED && stack->external ? RELAY_FROZEN
                                                            : RELAY_OPEN);
    if (stack->probe != NULL)
        client_cancel(steal(&stack->probe));
    uv_timer_stop(&stack->start_timer);
    if (state != COPY_STARTING)
        return;
    stack->started_ns = uv_hrtime();
    stack->told_ns = 0;
    uv_timer_start(&stack->start_timer, on_start_timer, 0, PROBE_MS);
}

void copy_kill(struct stack *stack)
{
    if (stack->runs)
        program_supervisor_kill(&stack->supervisor);
    stack->has_answered = false;
    enter(stack, COPY_DEAD);
}

/* Takes the reason, which is a clause. */
static void fail(struct stack *stack, char *reason)
{
    struct buf text cleanup(buf_deinit) = {0};
    stack->failure = text_new("the service in %s %s", stack->region->name, reason);
    free(reason);
    copy_kill(stack);
    switch_note(stack, SWITCH_CRASHED);
    buf_append_text(&text, stack->failure);
    if (!stack->external) {
        buf_printf(&text, "\nthe end of %s:\n", stack->log);
        program_output_tail(stack->log, stack->log_from, &text);
        text.len--;
    }
    stack_tell(stack, buf_text(&text));
}

void copy_reap(struct stack *stack, int flags)
{
    int code;
    if (!stack->runs || !program_supervisor_reap(&stack->supervisor, flags, &code))
        return;
    stack->runs = false;
    if (stack->state == COPY_DEAD || stack->stacks->stage == STACKS_STOPPING)
        copy_kill(stack);
    else
        fail(stack, text_new("ended by itself with exit code %d%s", code,
                             stack->has_answered ? ""
                             : code != 0         ? ", before it answered"
                                                 : ": its command must stay in the foreground"));
}

/* ---- Its start ---- */

struct client_request *copy_ask(struct stack *stack, uint64_t timeout_ns,
                                void (*done)(void *context, const struct http_answer *answer),
                                void *context)
{
    const char *path = stack->stacks->quiet ? NULL : stack->stacks->settings->health;
    const struct http_header headers[] = {
        {bytes_literal("user-agent"), bytes_literal("tidemark-health-check")}};
    const struct client_call call = {.method = bytes_literal("GET"),
                                     .path = bytes_text(path != NULL ? path : "/"),
                                     .headers = headers,
                                     .header_count = array_len(headers),
                                     .timeout_ms = timeout_ns / STACKS_MS_NS,
                                     .own_connection = true,
                                     .status_only = true,
                                     .connect_only = path == NULL};
    return client_send(stack->client, &call, done, context);
}

static void on_probed(void *context, const struct http_answer *answer)
{
    struct stack *stack = context;
    stack->probe = NULL;
    if (answer->status == 0)
        return;
    stack->has_answered = true;
    enter(stack, COPY_RUNNING);
    stacks_update(stack->stacks);
}

static void on_start_timer(uv_timer_t *timer)
{
    struct stack *stack = container_of(timer, struct stack, start_timer);
    uint64_t limit_ns = stack->stacks->settings->start_ns, ns = uv_hrtime() - stack->started_ns;
    const char *hint = stack->external || stack->stacks->settings->port != 0
                           ? ""
                           : "; it must listen on $PORT, or on the port of its setting `port`";
    if (stack->probe == NULL)
        stack->probe = copy_ask(stack, 0, on_probed, stack);
    if (ns >= limit_ns) {
        fail(stack, text_new("did not answer at %s within its start_timeout of %g s%s",
                             stack->address, (double)limit_ns / 1e9, hint));
        stacks_update(stack->stacks);
    } else if (ns / STACKS_MS_NS >= TELL_FIRST_MS &&
               (stack->told_ns == 0 || (ns - stack->told_ns) / STACKS_MS_NS >= TELL_AGAIN_MS)) {
        char *text cleanup(text_release) =
            text_new("waiting for the service in %s to start at %s (%.0f s of %g s)",
                     stack->region->name, stack->address, (double)ns / 1e9, (double)limit_ns / 1e9);
        stack->told_ns = ns;
        stack_tell(stack, text);
    }
}

/* Returns 0 or an errno. The log goes on from start to start, until it is full. */
static int spawn(struct stack *stack)
{
    struct text_list *environment = &stack->stacks->environment;
    int fd cleanup(file_close) = open(stack->log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (fd < 0 || (lseek(fd, 0, SEEK_END) > (off_t)SUPERVISOR_OUTPUT_MAX && ftruncate(fd, 0) != 0))
        return errno;
    stack->log_from = lseek(fd, 0, SEEK_END);
    exec_place(environment, stack->region->name, strrchr(stack->address, ':') + 1);
    const struct program_supervisor_config config = {
        (char *const *)(uintptr_t)stack->stacks->settings->exec,
        environment->at,
        fd,
        SUPERVISOR_OUTPUT_MAX,
        stack->network != NULL ? &stack->network->entry : NULL,
        stack->stacks->config.cluster->mask};
    int reason = program_supervisor_start(&config, &stack->supervisor);
    stack->runs = reason == 0;
    return reason;
}

/* A Region that starts again starts its copy too, whatever had ended that. */
void copy_update(struct stack *stack)
{
    const struct region_process *region = stack->region;
    bool paused = region->state == REGION_PAUSED;
    bool alive = (paused || region->state == REGION_RUNNING) && !region->end_expected;
    if (!alive) {
        stack->killed = false;
        free(steal(&stack->failure));
    }
    if (!alive || stack->killed || stack->kill_faults > 0 || stack->failure != NULL) {
        if (stack->state != COPY_DEAD)
            copy_kill(stack);
    } else if (stack->state != COPY_DEAD && paused != (stack->state == COPY_PAUSED)) {
        if (stack->runs)
            program_supervisor_pause(&stack->supervisor, paused);
        enter(stack, paused ? COPY_PAUSED : stack->has_answered ? COPY_RUNNING : COPY_STARTING);
    } else if (stack->state == COPY_DEAD && !paused && !stack->runs) {
        int reason = stack->external ? 0 : spawn(stack);
        if (reason == 0)
            enter(stack, COPY_STARTING);
        else
            fail(stack, text_new("can't be started: %s",
                                 program_supervisor_error(stack->stacks->settings->exec, reason)));
    }
}
