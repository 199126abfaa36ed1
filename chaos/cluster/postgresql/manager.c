/* SPDX-License-Identifier: Apache-2.0 */
/* A commit waits for any one standby. So of all standbys, the one with the longest log has every
 * commit. All of them leave the old primary before their logs are compared: no log grows
 * afterwards, and the old primary can commit nothing more. */

#include "chaos/cluster/postgresql/manager.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include "chaos/base/text/text.h"
#include "chaos/cluster/postgresql/server.h"
#include "conflict/base/alloc.h"

enum member_state {
    MEMBER_UP,
    MEMBER_STRUCK, /* killed or hung, until its ticket returns */
    MEMBER_WAITING /* it becomes a standby as soon as a primary runs */
};

struct manager {
    const struct pg_plan *plan;
    struct pg_server servers[SCENARIO_STORE_MEMBERS_MAX];
    enum member_state states[SCENARIO_STORE_MEMBERS_MAX];
    uint32_t tickets[SCENARIO_STORE_MEMBERS_MAX];
    uint8_t primary; /* it may be struck, if no standby was there to promote */
};

static void send_report(int socket, const struct pg_report *report)
{
    (void)send(socket, report, sizeof(*report), MSG_NOSIGNAL); /* the harness may be gone */
}

void pg_report_failure(int socket, const char *who, const char *reason)
{
    struct pg_report report = {.kind = PG_FAILED};
    snprintf(report.reason, sizeof(report.reason), "%s: %s", who, reason);
    for (char *at = report.reason; (at = strchr(at, '\n')) != NULL;)
        *at = ' ';
    send_report(socket, &report);
}

static void must(const struct manager *manager, const struct pg_server *server, bool good)
{
    if (good)
        return;
    pg_report_failure(manager->plan->socket, server->name, (const char *)server->response.at);
    _exit(1);
}

static bool is_standby(const struct manager *manager, uint8_t index)
{
    return index != manager->primary && manager->states[index] == MEMBER_UP;
}

static uint8_t count_standbys(const struct manager *manager)
{
    uint8_t count = 0;
    for (uint8_t i = 0; i < manager->plan->count; i++)
        count += is_standby(manager, i);
    return count;
}

static void await_standbys(struct manager *manager)
{
    struct pg_server *primary = &manager->servers[manager->primary];
    if (count_standbys(manager) == 0)
        return;
    char *query cleanup(text_release) =
        text_new("SELECT 1 FROM pg_stat_replication WHERE state = 'streaming' AND "
                 "sync_state = 'quorum' HAVING count(*) = %u",
                 count_standbys(manager));
    must(manager, primary, pg_server_await(primary, query));
}

/* ---- Failover ---- */

static uint64_t await_log_end(const struct manager *manager, struct pg_server *standby)
{
    static const char query[] =
        "SELECT greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0' "
        "WHERE NOT EXISTS (SELECT FROM pg_stat_wal_receiver)";
    must(manager, standby, pg_server_await(standby, query));
    return strtoull((const char *)standby->response.at, NULL, 10);
}

static void point_standbys(struct manager *manager, const struct pg_server *primary)
{
    for (uint8_t i = 0; i < manager->plan->count; i++)
        if (is_standby(manager, i))
            must(manager, &manager->servers[i], pg_server_follow(&manager->servers[i], primary));
}

static void fail_over(struct manager *manager)
{
    uint64_t longest = 0;
    uint8_t heir = PG_NOBODY;
    point_standbys(manager, NULL);
    for (uint8_t i = 0; i < manager->plan->count; i++) {
        if (!is_standby(manager, i))
            continue;
        uint64_t end = await_log_end(manager, &manager->servers[i]);
        if (heir == PG_NOBODY || end > longest) {
            heir = i;
            longest = end;
        }
    }
    if (heir == PG_NOBODY)
        return;
    struct pg_server *primary = &manager->servers[heir];
    must(manager, primary, pg_server_await(primary, "SELECT 1 WHERE pg_promote()"));
    manager->primary = heir;
    point_standbys(manager, primary);
    await_standbys(manager);
}

static void strike(struct manager *manager, const struct pg_order *order, struct pg_report *report)
{
    uint8_t index = manager->primary;
    if (manager->states[index] != MEMBER_UP)
        return;
    struct pg_server *server = &manager->servers[index];
    report->server = index;
    report->processes = order->kind == PG_KILL ? pg_server_kill(server) : pg_server_stop(server);
    manager->states[index] = MEMBER_STRUCK;
    manager->tickets[index] = order->ticket;
    fail_over(manager);
}

/* ---- Coming back ---- */

/* A former primary may have written what no standby got, so it begins again from a copy. */
static void rejoin_waiting(struct manager *manager)
{
    const struct pg_server *primary = &manager->servers[manager->primary];
    if (manager->states[manager->primary] != MEMBER_UP)
        return;
    for (uint8_t i = 0; i < manager->plan->count; i++) {
        struct pg_server *server = &manager->servers[i];
        if (manager->states[i] != MEMBER_WAITING)
            continue;
        must(manager, server, pg_server_clone(server, primary) && pg_server_start(server, primary));
        manager->states[i] = MEMBER_UP;
    }
    await_standbys(manager);
}

static void bring_back(struct manager *manager, uint32_t ticket, struct pg_report *report)
{
    uint8_t index = 0;
    while (index < manager->plan->count &&
           (manager->states[index] != MEMBER_STRUCK || manager->tickets[index] != ticket))
        index++;
    if (index == manager->plan->count)
        return;
    struct pg_server *server = &manager->servers[index];
    report->server = index;
    if (index != manager->primary)
        pg_server_kill(server); /* if it hangs: there must not be two primaries that answer */
    else if (pg_server_continue(server) == 0)
        must(manager, server, pg_server_start(server, NULL));
    manager->states[index] = index == manager->primary ? MEMBER_UP : MEMBER_WAITING;
    rejoin_waiting(manager);
}

/* ---- The process ---- */

static void start_all(struct manager *manager, const struct pg_programs *programs,
                      const char *template)
{
    const struct pg_plan *plan = manager->plan;
    for (uint8_t i = 0; i < plan->count; i++) {
        struct pg_server *server = &manager->servers[i];
        *server =
            (struct pg_server){.programs = programs,
                               .name = text_new("%s server %u", plan->region, i + 1u),
                               .directory = text_new("%s-%s-%u", template, plan->region, i + 1u),
                               .port = plan->ports[i],
                               .synchronous = plan->count > 1};
        must(manager, server,
             pg_server_copy(server, template) &&
                 pg_server_start(server, i == 0 ? NULL : &manager->servers[0]));
    }
    await_standbys(manager);
}

void pg_manager_serve(const struct pg_plan *plan, const struct pg_programs *programs,
                      const char *template)
{
    struct manager manager = {.plan = plan};
    struct pg_order order;
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    start_all(&manager, programs, template);
    send_report(plan->socket, &(struct pg_report){.kind = PG_READY});
    while (recv(plan->socket, &order, sizeof(order), 0) == (ssize_t)sizeof(order)) {
        uint64_t began_ns = uv_hrtime();
        struct pg_report report = {.kind = order.kind == PG_RETURN ? PG_RETURNED : PG_STRUCK,
                                   .ticket = order.ticket,
                                   .server = PG_NOBODY};
        if (order.kind == PG_RETURN)
            bring_back(&manager, order.ticket, &report);
        else
            strike(&manager, &order, &report);
        report.primary = manager.states[manager.primary] == MEMBER_UP ? manager.primary : PG_NOBODY;
        report.standbys = count_standbys(&manager);
        report.took_ns = uv_hrtime() - began_ns;
        send_report(plan->socket, &report);
    }
    _exit(0);
}
