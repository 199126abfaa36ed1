/* SPDX-License-Identifier: Apache-2.0 */
/* Follows the life of each Region, and tells the services. */

#include "chaos/aws/host.h"

#include <errno.h>
#include <stdio.h>

#include "chaos/aws/aws_internal.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/front_door/door_observer.h"
#include "chaos/history/evidence/evidence.h"
#include "region/api/users.h"

static void tell(struct aws_region *region, enum aws_change change)
{
    aws_each_service(service, region->cluster)
        if (service->changed != NULL)
            service->changed(region, change);
}

static void load(struct aws_region *region)
{
    struct buf error cleanup(buf_deinit) = {0};
    aws_site_of(region)->unreadable = !aws_load(region, &error);
    if (error.len > 0)
        fprintf(stderr, "tidemark: %s\n", buf_text(&error));
    tell(region, AWS_LOADED);
}

static void save(struct aws_region *region)
{
    if (!aws_save(region))
        fprintf(stderr, "tidemark: the AWS resources of %s could not be saved: %s\n", region->name,
                strerror(errno));
}

struct aws_region *aws_region_of(const struct region_process *process)
{
    struct cluster *cluster = process->cluster;
    if (process->witness || cluster->aws == NULL)
        return NULL;
    struct aws_host *host = aws_host_of(cluster);
    if (host->sites[process->index] != NULL)
        return &host->sites[process->index]->region;
    struct aws_site *site = host->sites[process->index] = xcalloc(1, sizeof(*site));
    const struct arn_scope scope = arn_scope_of(&cluster->config->accounts, process->id);
    site->region = (struct aws_region){.cluster = cluster,
                                       .door = host->door,
                                       .process = &cluster->regions[process->index],
                                       .name = process->name,
                                       .scope = scope,
                                       .account = account_text(scope.account)};
    list_init(&site->region.calls);
    list_init(&site->region.asks);
    list_init(&site->region.timers);
    list_init(&site->watch.tables);
    load(&site->region);
    return &site->region;
}

void **aws_state(struct aws_region *region, const struct aws_service *service)
{
    size_t index = 0;
    while (aws_host_of(region->cluster)->services[index] != service)
        check(++index < AWS_SERVICES_MAX);
    return &region->states[index];
}

static void stop(struct aws_region *region)
{
    aws_drop_calls(region);
    if (!region->started)
        return;
    region->started = region->paused = false;
    aws_end_work(region);
    tell(region, AWS_STOPPED);
}

static void follow_state(struct aws_region *region)
{
    const struct region_process *process = region->process;
    bool paused = process->state == REGION_PAUSED;
    if (process->state == REGION_STARTING && region_is_arriving(process))
        return;
    if (process->end_expected || (process->state != REGION_RUNNING && !paused)) {
        stop(region);
        return;
    }
    if (!region->started) {
        region->started = true;
        tell(region, AWS_STARTED);
    }
    if (region->paused != paused) {
        region->paused = paused;
        aws_adjust_timers(region);
        tell(region, paused ? AWS_PAUSED : AWS_RESUMED);
    }
    aws_serve_waiting(region);
}

static void on_notice(struct region_process *process, enum region_notice notice)
{
    struct aws_region *region = aws_region_of(process);
    if (region == NULL)
        return;
    switch (notice) {
    case NOTICE_STATE:
        follow_state(region);
        return;
    case NOTICE_ENDING:
        stop(region);
        if (region->cluster->resetting)
            save(region);
        return;
    case NOTICE_CLOCK:
        aws_adjust_timers(region);
        tell(region, AWS_CLOCK_SET);
        return;
    case NOTICE_BASELINE:
        save(region);
        return;
    case NOTICE_WIPED:
        stop(region);
        tell(region, AWS_WIPED);
        aws_erase(region);
        return;
    case NOTICE_RESET:
        tell(region, AWS_RESET);
        load(region);
        return;
    }
}

static void on_answered(const struct door_answered *call)
{
    aws_each_service(service, call->region->cluster)
        if (service->observe_region != NULL)
            service->observe_region(call);
}

void aws_observe_items(struct cluster *cluster, bool items)
{
    door_observe(aws_host_of(cluster)->door, on_answered, items);
}

bool aws_open(struct cluster *cluster, struct door *door, const struct aws_service *const *services,
              struct buf *error)
{
    struct aws_host *host = xmalloc(sizeof(*host));
    *host = (struct aws_host){{aws_claims, aws_serve, on_notice}, door, .services = services};
    cluster->aws = &host->hooks;
    aws_observe_items(cluster, false);
    cluster_each(process, cluster)
        if (!process->witness && aws_site_of(aws_region_of(process))->unreadable)
            return text_fail(error, "region %s can't start without its AWS resources",
                             process->name);
    aws_each_service(service, cluster)
        if (service->open != NULL && !service->open(cluster, error))
            return false;
    return true;
}

void aws_close(struct cluster *cluster)
{
    if (cluster->aws == NULL)
        return;
    struct aws_host *host = aws_host_of(cluster);
    host->evidence = NULL;
    door_observe(host->door, NULL, false);
    cluster_each(process, cluster)
        on_notice(process, NOTICE_ENDING);
    cluster_each(process, cluster) {
        if (process->witness)
            continue;
        if (!cluster->resetting)
            save(aws_region_of(process));
        tell(aws_region_of(process), AWS_CLOSED);
    }
    aws_each_service(service, cluster)
        if (service->close != NULL)
            service->close(cluster);
    for (size_t i = 0; i < CLUSTER_MAX; i++) {
        if (host->sites[i] != NULL)
            json_decref(host->sites[i]->region.saved);
        free(host->sites[i]);
    }
    aws_saver_close(host);
    users_free(host->users);
    free(host);
    cluster->aws = NULL;
}

/* ---- Telling ---- */

/* Users choose the names of resources, and these texts reach terminals. */
__attribute__((format(printf, 2, 0))) static void write_line(struct buf *to, const char *format,
                                                             va_list arguments)
{
    char *text cleanup(text_release) = text_new_list(format, arguments);
    text_line(bytes_text(text), SIZE_MAX, to);
}

void aws_event(struct aws_region *region, const char *format, ...)
{
    struct evidence *evidence = aws_host_of(region->cluster)->evidence;
    struct buf text cleanup(buf_deinit) = {0};
    va_list arguments;
    va_start(arguments, format);
    write_line(&text, format, arguments);
    va_end(arguments);
    events_add(region->cluster, EVIDENCE_AWS, region->process, NULL, "%s", buf_text(&text));
    /* The other half is left for the events that the judge needs. */
    if (evidence != NULL && evidence->event_count < EVIDENCE_EVENTS_MAX / 2)
        evidence_event(evidence, region->cluster->loop->mono_ns, (uint8_t)region->process->index,
                       EVIDENCE_AWS, "%s", buf_text(&text));
}

void aws_line(json_t *lines, bool trouble, const char *format, ...)
{
    struct buf text cleanup(buf_deinit) = {0};
    va_list arguments;
    va_start(arguments, format);
    write_line(&text, format, arguments);
    va_end(arguments);
    json_array_append_new(lines,
                          json_pack("{s:s, s:b}", "text", buf_text(&text), "trouble", trouble));
}

json_t *aws_status(struct cluster *cluster)
{
    json_t *lines cleanup(json_release) = json_array();
    size_t named = 0;
    cluster_each(process, cluster) {
        struct aws_region *region = aws_region_of(process);
        if (region == NULL)
            continue;
        aws_each_service(service, cluster) {
            if (service->status != NULL)
                service->status(region, lines);
            for (; named < json_array_size(lines); named++)
                json_object_update_new(json_array_get(lines, named),
                                       json_pack("{s:s, s:s}", "region", region->name, "service",
                                                 service->signing_name));
        }
    }
    return named > 0 ? steal(&lines) : NULL;
}

void aws_record(struct cluster *cluster, struct evidence *evidence)
{
    if (cluster->aws != NULL)
        aws_host_of(cluster)->evidence = evidence;
}

bool aws_is_behind(struct cluster *cluster, uint64_t at_ns)
{
    bool behind = false;
    if (cluster->aws == NULL)
        return false;
    aws_each_service(service, cluster)
        cluster_each(process, cluster)
            if (service->is_behind != NULL && !process->witness)
                behind |= service->is_behind(aws_region_of(process), at_ns);
    return behind;
}

void aws_report(struct cluster *cluster, struct evidence *evidence, uint64_t at_ns)
{
    if (cluster->aws == NULL)
        return;
    json_t *lines cleanup(json_release) = json_array();
    aws_each_service(service, cluster)
        if (service->report != NULL)
            service->report(
                cluster,
                (struct aws_span){evidence->began_ns, !evidence->unsettled, evidence->scenario},
                lines);
    json_each(line, lines) {
        bool unseen = json_get_flag(line, "unseen_calls");
        if (unseen && evidence->scenario->workload.kind != SCENARIO_EXEC)
            continue;
        const char *why = json_get_text(line, "unreadable");
        if (why != NULL && !(evidence->ongoing && json_get_flag(line, "listed_live")))
            evidence_event(evidence, at_ns, SCENARIO_REGION_NONE, EVIDENCE_UNREADABLE, "%s", why);
        evidence_event(evidence, at_ns, SCENARIO_REGION_NONE,
                       unseen                                ? EVIDENCE_AWS_UNSEEN
                       : json_get_flag(line, "unusable_key") ? EVIDENCE_AWS_KEY
                       : json_get_flag(line, "trouble")      ? EVIDENCE_AWS_TROUBLE
                                                             : EVIDENCE_AWS_SUMMARY,
                       "%s", json_get_text(line, "text"));
    }
}
