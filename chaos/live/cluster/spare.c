/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/live/cluster/spare.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sysexits.h>
#include <unistd.h>

#include "chaos/live/cluster/cluster.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

struct spare {
    struct spare_events events;
    struct site_seat seats[2];
    int holds[3];              /* of the seats' ports, but for the one that the site holds */
    struct site_seat *waiting; /* the seat that is not site->seat */
    struct process *process;   /* of that seat; NULL: none */
    bool killed;               /* as the owner; it stays dead until spare_release */
    bool begun;
    struct proxy_set proxies; /* apart from the cluster's, which users may change */
    struct proxy *front;
};

static void on_ready(void *context);
static void on_exited(void *context, int code, int signal);

static struct process_events events_of(struct site *site)
{
    return (struct process_events){
        on_ready, on_exited, site, site->cluster->log_fd, site->cluster->outages.board_fd, NULL};
}

static void start(struct site *site)
{
    struct spare *spare = site->spare;
    const struct process_events events = events_of(site);
    spare->begun = true;
    spare->killed = false;
    spare->process = site_spawn(site, spare->waiting, &events);
    if (spare->process == NULL)
        spare->events.failed(spare->events.context, site, "could not be started");
}

/* A process that finds no server or no lock asks for ten seconds, so restarts need no pause. */
static void on_exited(void *context, int code, int signal)
{
    struct site *site = context;
    struct spare *spare = site->spare;
    char reason[64];
    spare->process = NULL;
    if (site->cluster->stopping) {
        site->cluster->changed(site->cluster->changed_context, site, NULL);
    } else if (!spare->killed && code == EX_TEMPFAIL) {
        start(site);
    } else if (!spare->killed) {
        snprintf(reason, sizeof(reason), "ended with %s %d", signal != 0 ? "signal" : "exit code",
                 signal != 0 ? signal : code);
        spare->events.failed(spare->events.context, site, reason);
    }
}

static void redirect(struct proxy *proxy, const struct address *to)
{
    bool enabled = proxy->enabled;
    proxy->target = *to;
    proxy_disable(proxy);
    if (enabled)
        (void)proxy_enable(proxy); /* its port is held */
}

static void on_ready(void *context)
{
    struct site *site = context;
    struct spare *spare = site->spare;
    struct cluster *cluster = site->cluster;
    if (cluster->stopping)
        return;
    struct site_seat *owner = spare->waiting;
    struct process *process = spare->process;
    bool served = site->state == SITE_RUNNING || site->state == SITE_PAUSED;
    spare->waiting = &spare->seats[owner == &spare->seats[0]];
    spare->process = site->process;
    spare->killed = site->end_expected;
    if (spare->process != NULL) {
        const struct process_events events = events_of(site);
        process_hand_over(spare->process, &events);
    }
    site->seat = owner;
    redirect(spare->front, &owner->address);
    for (uint32_t i = 0; i < cluster->link_count; i++)
        if (cluster->links[i].to == site)
            redirect(cluster->links[i].proxy, &owner->peer_address);
    spare->events.took_over(spare->events.context, site,
                            served && !spare->killed ? &spare->waiting->address : NULL);
    site_adopt(site, process);
    if (spare->process == NULL && !spare->killed)
        start(site);
}

bool spare_add(struct site *site, const struct spare_events *events)
{
    const struct address any = {.host = "127.0.0.1"};
    struct spare *spare = xcalloc(1, sizeof(*spare));
    check(site->starts == 0);
    *spare = (struct spare){.events = *events,
                            .seats = {{any, site->peer_address, ""}, {any, any, ".spare"}},
                            .waiting = &spare->seats[1]};
    struct address *ports[] = {&spare->seats[0].address, &spare->seats[1].address,
                               &spare->seats[1].peer_address};
    int failed = 0;
    for (size_t i = 0; i < array_len(ports); i++) {
        spare->holds[i] = address_hold(ports[i]);
        failed = spare->holds[i] < 0 ? spare->holds[i] : failed;
    }
    proxy_set_init(&spare->proxies, site->cluster->loop, 0);
    spare->front = proxy_new(&spare->proxies, site->name, &site->address, ports[0], false);
    site->spare = spare;
    site->seat = &spare->seats[0];
    if (failed == 0)
        failed = proxy_enable(spare->front); /* so that it holds its port */
    proxy_disable(spare->front);
    errno = -failed;
    return failed == 0;
}

void spare_release(struct site *site)
{
    struct spare *spare = site->spare;
    if (spare == NULL || site->cluster->stopping)
        return;
    if (spare->process != NULL)
        process_signal(spare->process, SIGCONT);
    else if (spare->killed)
        start(site);
}

/* While no process serves, clients are refused, so they know that their writes were not done. */
void spare_follow_state(struct site *site)
{
    struct spare *spare = site->spare;
    if (spare == NULL)
        return;
    if (site->state == SITE_DEAD)
        proxy_disable(spare->front);
    if (site->state != SITE_RUNNING || site->cluster->stopping)
        return;
    (void)proxy_enable(spare->front); /* its port is held */
    if (!spare->begun)
        start(site);
}

void spare_kill(struct site *site)
{
    if (spare_runs(site))
        process_signal(site->spare->process, SIGKILL);
}

bool spare_runs(const struct site *site)
{
    return site->spare != NULL && site->spare->process != NULL;
}

void spare_remove(struct site *site)
{
    struct spare *spare = steal(&site->spare);
    if (spare == NULL)
        return;
    check(spare->process == NULL);
    site->seat = NULL;
    proxy_set_deinit(&spare->proxies);
    for (size_t i = 0; i < array_len(spare->holds); i++)
        if (spare->holds[i] >= 0)
            close(spare->holds[i]);
    free(spare);
}
