/* SPDX-License-Identifier: Apache-2.0 */
/* /proc is read in libuv's pool, because the kernel walks all sockets of the machine for it. That
 * can take a second on a busy machine.
 *
 * A line of /proc/net/tcp prints an address as the words that it has in memory. A JVM reaches an
 * IPv4 address from an IPv6 socket, so tcp6 is read too, and only the last word is compared. */

#include "chaos/base/os/connect_watch.h"

#include <linux/sock_diag.h>
#include <stdio.h>

#include "chaos/base/os/handle.h"
#include "chaos/base/text/text.h"
#include "conflict/base/array.h"
#include "conflict/base/check.h"
#include "conflict/base/list.h"

/* Within these bounds, a pause is so many times as long as the poll before it. */
enum { PAUSE_MS_MIN = 50, PAUSE_MS_MAX = 500, PAUSE_FACTOR = 4 };
enum { REMOTE_COLUMN = 2, INODE_COLUMN = 9 };

struct connect {
    uint64_t inode; /* of the client's socket */
    uint64_t first_ns, last_ns;
};

struct connect_watch {
    struct connect_watch_config config;
    uv_timer_t timer;
    uv_work_t work;
    bool drops, reading, closed;
    uint32_t dropped; /* the socket's count at the last poll */
    uint64_t polled_ns;
    char *pattern;
    struct connect *hanging;
    uint32_t hanging_count, hanging_cap;
    struct connect *found; /* by inode; the pool's while `reading` */
    uint32_t found_count, found_cap;
};

/* ---- In the pool ---- */

static int by_inode(const void *a, const void *b)
{
    const struct connect *x = a, *y = b;
    return (x->inode > y->inode) - (x->inode < y->inode);
}

static void read_sockets(struct connect_watch *watch, const char *name)
{
    pid_t network = watch->config.network;
    char *path cleanup(text_release) =
        network == 0 ? text_new("/proc/net/%s", name) : text_new("/proc/%d/net/%s", network, name);
    char line[256];
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return;
    while (fgets(line, sizeof(line), file) != NULL) {
        const char *at = strstr(line, watch->pattern);
        if (at == NULL)
            continue;
        for (int column = REMOTE_COLUMN; column < INODE_COLUMN; column++) {
            at += strcspn(at, " ");
            at += strspn(at, " ");
        }
        *array_add(watch->found, watch->found_count, watch->found_cap) =
            (struct connect){strtoull(at, NULL, 10), watch->polled_ns, watch->polled_ns};
    }
    fclose(file);
}

static void find_connects(uv_work_t *work)
{
    struct connect_watch *watch = container_of(work, struct connect_watch, work);
    watch->found_count = 0;
    read_sockets(watch, "tcp");
    read_sockets(watch, "tcp6");
    if (watch->found_count > 0)
        qsort(watch->found, watch->found_count, sizeof(*watch->found), by_inode);
}

/* ---- On the loop ---- */

static uint32_t take_dropped(struct connect_watch *watch)
{
    uint32_t info[SK_MEMINFO_VARS] = {0}, before = watch->dropped;
    if (getsockopt(watch->config.fd, SOL_SOCKET, SO_MEMINFO, info, &(socklen_t){sizeof(info)}) == 0)
        watch->dropped = info[SK_MEMINFO_DROPS];
    return watch->dropped - before;
}

static void take_found(struct connect_watch *watch)
{
    if (watch->hanging_count == 0 && watch->found_count == 0)
        watch->config.ended(watch->config.context, watch->polled_ns, watch->polled_ns);
    for (uint32_t i = 0, next = 0; i < watch->hanging_count; i++) {
        const struct connect *old = &watch->hanging[i];
        while (next < watch->found_count && watch->found[next].inode < old->inode)
            next++;
        if (next < watch->found_count && watch->found[next].inode == old->inode)
            watch->found[next].first_ns = old->first_ns;
        else
            watch->config.ended(watch->config.context, old->first_ns, old->last_ns);
    }
    watch->hanging_count = 0;
    for (uint32_t i = 0; i < watch->found_count && i < CONNECT_WATCH_MAX; i++)
        *array_add(watch->hanging, watch->hanging_count, watch->hanging_cap) = watch->found[i];
}

static void release(struct connect_watch *watch)
{
    free(watch->pattern);
    free(watch->hanging);
    free(watch->found);
    handle_close(&watch->timer, watch);
}

static void on_timer(uv_timer_t *timer);

static void on_found(uv_work_t *work, int status)
{
    (void)status;
    struct connect_watch *watch = container_of(work, struct connect_watch, work);
    watch->reading = false;
    if (watch->closed) {
        release(watch);
        return;
    }
    take_found(watch);
    uint64_t pause_ms = PAUSE_MS_MIN + PAUSE_FACTOR * (uv_hrtime() - watch->polled_ns) / 1000000;
    uv_timer_start(&watch->timer, on_timer, pause_ms < PAUSE_MS_MAX ? pause_ms : PAUSE_MS_MAX, 0);
}

static void on_timer(uv_timer_t *timer)
{
    struct connect_watch *watch = container_of(timer, struct connect_watch, timer);
    uint32_t packets = watch->drops ? take_dropped(watch) : 0;
    if (packets > 0)
        watch->config.dropped(watch->config.context, packets);
    watch->polled_ns = uv_hrtime();
    watch->reading = packets > 0 || watch->hanging_count > 0;
    if (watch->reading)
        check(uv_queue_work(timer->loop, &watch->work, find_connects, on_found) == 0);
    else if (watch->drops)
        uv_timer_start(timer, on_timer, PAUSE_MS_MIN, 0);
}

/* Returns what the line of a hanging connect has: the end of the remote address, and the state. */
static char *pattern_new(int fd)
{
    struct sockaddr_in own = {0}; /* an IPv6 address has its port in the same place */
    (void)getsockname(fd, (struct sockaddr *)&own, &(socklen_t){sizeof(own)});
    if (own.sin_family != AF_INET || own.sin_addr.s_addr == INADDR_ANY)
        return text_new(":%04X %02X ", ntohs(own.sin_port), TCP_SYN_SENT);
    return text_new("%08X:%04X %02X ", own.sin_addr.s_addr, ntohs(own.sin_port), TCP_SYN_SENT);
}

struct connect_watch *connect_watch_new(uv_loop_t *loop, const struct connect_watch_config *config)
{
    struct connect_watch *watch = xmalloc(sizeof(*watch));
    *watch = (struct connect_watch){*config, .pattern = pattern_new(config->fd)};
    check(uv_timer_init(loop, &watch->timer) == 0);
    return watch;
}

void connect_watch_set(struct connect_watch *watch, bool drops)
{
    if (drops && !watch->drops) {
        (void)take_dropped(watch); /* those of a full backlog */
        if (!watch->reading)
            uv_timer_start(&watch->timer, on_timer, PAUSE_MS_MIN, 0);
    }
    watch->drops = drops;
}

void connect_watch_visit(const struct connect_watch *watch, connect_visitor *visit, void *context)
{
    for (uint32_t i = 0; i < watch->hanging_count; i++)
        visit(context, watch->hanging[i].first_ns, watch->hanging[i].last_ns);
}

void connect_watch_close(struct connect_watch *watch)
{
    if (watch == NULL)
        return;
    connect_watch_visit(watch, watch->config.ended, watch->config.context);
    watch->closed = true;
    if (!watch->reading)
        release(watch);
}
