/* SPDX-License-Identifier: Apache-2.0 */
/* Each tail tells the mode that its tables had at that moment. So a table that gets a replica
 * during a run counts as global from its next call on. */

#include "chaos/front_door/door_region_trace.h"

#include "chaos/base/text/json_get.h"
#include "chaos/history/journal/quality.h"
#include "conflict/base/alloc.h"

void door_region_trace_deinit(struct door_region_trace *regions)
{
    json_decref(regions->singles);
    buf_deinit(&regions->single_text);
    free(regions->failed_ns);
    *regions = (struct door_region_trace){0};
}

/* ---- Tables ---- */

static void write_singles(struct door_region_trace *regions, struct trace *trace)
{
    struct buf *text = &regions->single_text;
    buf_reset(text);
    for (void *at = json_object_iter(regions->singles); at != NULL && text->len < TRACE_TEXT_MAX;
         at = json_object_iter_next(regions->singles, at))
        buf_printf(text, "%s%s", text->len > 0 ? ", " : "", json_object_iter_key(at));
    text->len = text->len < TRACE_TEXT_MAX ? text->len : TRACE_TEXT_MAX;
    trace->single_tables = buf_text(text);
}

static void note_table(struct door_region_trace *regions, struct trace *trace,
                       const struct tail_table *table)
{
    const char *name = (const char *)table->name.at;
    bool single = table->mode == TABLE_REGIONAL;
    if (single == (json_object_getn(regions->singles, name, table->name.len) != NULL))
        return;
    if (regions->singles == NULL)
        regions->singles = json_object();
    if (single)
        json_object_setn_new(regions->singles, name, table->name.len, json_true());
    else
        json_object_deln(regions->singles, name, table->name.len);
    write_singles(regions, trace);
}

void door_region_trace_response(struct door_region_trace *regions, struct trace *trace,
                                struct trace_try *attempt, uint32_t part_count)
{
    if (attempt->operation == OP_KIND_COUNT || !quality_is_about_items(attempt->operation))
        return;
    for (uint32_t i = 0; i < attempt->tail.table_count; i++) {
        const struct tail_table *table = &attempt->tail.tables[i];
        if (table->identified && table->mode != TABLE_REGIONAL)
            attempt->fits |= 1u << REQUEST_REGION_OUTAGE | 1u << REQUEST_REGION_LOSS;
        if (table->identified && attempt->call != NULL)
            note_table(regions, trace, table);
    }
    if (part_count == 0)
        return;
    attempt->fits |= 1u << REQUEST_TORN_TRANSACTION;
    if (attempt->call != NULL)
        attempt->call->part_count = part_count;
}

/* ---- Retries ---- */

void door_region_trace_request(struct door_region_trace *regions, struct trace *trace,
                               const struct trace_try *attempt, uint64_t now_ns)
{
    if (attempt->call == NULL || regions->failed_ns == NULL)
        return;
    uint64_t *failed_ns = &regions->failed_ns[attempt->call - trace->calls];
    if (*failed_ns == 0)
        return;
    trace->retrying_ns +=
        now_ns - (*failed_ns > regions->counted_ns ? *failed_ns : regions->counted_ns);
    regions->counted_ns = now_ns;
    *failed_ns = 0;
}

void door_region_trace_dead(struct door_region_trace *regions, const struct trace *trace,
                            const struct trace_try *attempt, uint64_t now_ns)
{
    if (attempt->call == NULL || attempt->served)
        return;
    if (regions->failed_ns == NULL)
        regions->failed_ns = xcalloc(TRACE_CALLS_MAX, sizeof(*regions->failed_ns));
    regions->failed_ns[attempt->call - trace->calls] = now_ns;
}
