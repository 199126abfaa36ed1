/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/cluster/events.h"

#include "chaos/base/text/text.h"
#include "chaos/cluster/cluster.h"
#include "conflict/base/alloc.h"

static struct cluster_event *clear_slot(struct event_log *log, uint64_t id)
{
    struct cluster_event *event = &log->ring[id % EVENTS_KEPT_MAX];
    free(steal(&event->text));
    free(steal(&event->command));
    return event;
}

void events_clear(struct event_log *log)
{
    for (uint64_t id = events_first(log); id <= log->last; id++)
        clear_slot(log, id);
    log->cleared = log->last;
}

void events_deinit(struct event_log *log)
{
    events_clear(log);
    free(log->ring);
    *log = (struct event_log){0};
}

void events_add(struct cluster *cluster, const char *kind, const struct region_process *region,
                const char *command, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    struct cluster_event event = {.kind = kind,
                                  .region = region,
                                  .text = text_new_list(format, arguments),
                                  .command = command == NULL ? NULL : xstrdup(command)};
    va_end(arguments);
    struct event_log *log = &cluster->events;
    if (log->ring == NULL)
        log->ring = xcalloc(EVENTS_KEPT_MAX, sizeof(*log->ring));
    loop_update_time(cluster->loop);
    event.at_ms = cluster->loop->wall_ms;
    event.at_ns = cluster->loop->mono_ns;
    struct cluster_event *slot = clear_slot(log, ++log->last);
    *slot = event;
    if (log->listener != NULL)
        log->listener(log->context, slot);
}

uint64_t events_first(const struct event_log *log)
{
    return 1 + (log->last - log->cleared > EVENTS_KEPT_MAX ? log->last - EVENTS_KEPT_MAX
                                                           : log->cleared);
}

const struct cluster_event *events_get(const struct event_log *log, uint64_t id)
{
    check(id >= events_first(log) && id <= log->last);
    return &log->ring[id % EVENTS_KEPT_MAX];
}

json_t *events_json(const struct event_log *log, uint64_t after, uint64_t newest)
{
    json_t *events = json_array();
    for (uint64_t id = events_first(log); id <= log->last; id++) {
        if (id <= after || log->last - id >= newest)
            continue;
        const struct cluster_event *event = events_get(log, id);
        json_t *text = json_string(event->text);
        if (text == NULL)
            text = json_string("The text of this event is not UTF-8.");
        json_array_append_new(events, json_pack("{s:I, s:I, s:s, s:s?, s:o, s:s?}", "id",
                                                (json_int_t)id, "at_ms", (json_int_t)event->at_ms,
                                                "kind", event->kind, "region",
                                                event->region == NULL ? NULL : event->region->name,
                                                "text", text, "command", event->command));
    }
    return json_pack("{s:o, s:I}", "events", events, "last", (json_int_t)log->last);
}
