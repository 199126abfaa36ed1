/* SPDX-License-Identifier: Apache-2.0 */
/* The evidence for `failed_over`: what the program did with each table during each outage. A
 * table's requests are passed once for each Region that had a stop. */

#include "chaos/verdict/check/availability/failover_internal.h"

#include <stdlib.h>

#include "chaos/verdict/history/items.h"
#include "conflict/base/array.h"

struct search {
    const struct survey *survey;
    uint64_t end_ns; /* of the program's last request */
    bool *tried;     /* by stop.outage: a write was */
};

/* Failures that nothing made good. */
struct abandoned {
    const struct history_op *first;
    bool to_the_end; /* a further one lay in the outage's last second */
};

/* One table in one outage. */
struct tally {
    const struct stop *outage;
    struct abandoned writes, reads;
    bool write_failed, read_failed, left_behind;
    bool written_elsewhere, read_elsewhere;
};

static bool is_in_last_second(const struct search *search, const struct stop *outage,
                              uint64_t at_ns)
{
    return !failover_is_pause(at_ns, outage->to_ns) || !failover_is_pause(at_ns, search->end_ns);
}

/* One failure is not enough: the end of the run may have cut off its retry. */
static void add_abandoned(struct abandoned *abandoned, const struct history_op *op, bool late)
{
    if (abandoned->first == NULL)
        abandoned->first = op;
    abandoned->to_the_end |= late && op->intended_ns > abandoned->first->return_ns;
}

/* Adds a failure in the stopped Region. */
static void add_failure(const struct search *search, struct tally *tally,
                        const struct history_op *op)
{
    const struct survey *survey = search->survey;
    bool late = is_in_last_second(search, tally->outage, op->return_ns);
    bool stayed = !survey_is_served_elsewhere(survey, op);
    if (failover_is_write(op)) {
        tally->write_failed = true;
        tally->left_behind |= stayed;
        if (survey->unretried[op - survey->history->ops])
            add_abandoned(&tally->writes, op, late);
        return;
    }
    tally->read_failed |= stayed;
    tally->left_behind |= stayed && !is_in_last_second(search, tally->outage, op->intended_ns);
    if (survey_served_by(survey, op) == NULL)
        add_abandoned(&tally->reads, op, late);
}

/* `used`: the stopped Region has acknowledged a write to the table. */
static void add_request(const struct search *search, struct tally *tally,
                        const struct history_op *op, bool used)
{
    const struct stop *outage = tally->outage;
    uint8_t region = (uint8_t)outage->scope;
    if (op->region == region) {
        if (!rto_was_available(op) && (used || failover_is_write(op)))
            add_failure(search, tally, op);
    } else if (op->intended_ns >= outage->from_ns) {
        bool in_time = op->return_ns <= outage->to_ns && history_writer(op) != region;
        tally->written_elsewhere |= in_time && survey_is_acknowledged(op);
        tally->read_elsewhere |= in_time && !failover_is_write(op) && history_is_good(op);
        tally->write_failed |= used && failover_is_write(op) && !rto_was_available(op);
    }
}

static void report(const struct search *search, const struct tally *tally, uint16_t table,
                   enum failover_conduct conduct)
{
    const struct failover_options *options = search->survey->options;
    const struct stop *outage = tally->outage;
    options->on_outage(options->context,
                       (struct failover_outage){outage->from_ns, outage->to_ns, conduct, table,
                                                (uint8_t)outage->scope, tally->left_behind});
}

static void conclude(const struct search *search, const struct tally *tally, uint16_t table)
{
    bool held_by_reads = (tally->read_failed && !tally->read_elsewhere) || tally->reads.to_the_end;
    if (tally->outage == NULL ||
        !(tally->written_elsewhere || tally->write_failed || held_by_reads))
        return;
    search->tried[tally->outage->outage] |= tally->written_elsewhere || tally->write_failed;
    report(search, tally, table,
           !tally->written_elsewhere  ? FAILOVER_STAYED
           : tally->writes.to_the_end ? FAILOVER_GAVE_UP
                                      : FAILOVER_MOVED);
}

static void follow_table(const struct search *search, struct item_requests requests, uint32_t scope)
{
    const struct stops *stops = &search->survey->stops;
    uint16_t table = requests.at[0].op->table;
    struct tally tally = {0};
    bool used = false;
    for (uint32_t i = 0; i < requests.count; i++) {
        const struct history_op *op = requests.at[i].op;
        const struct stop *stop = stops_find_in(stops, scope, op);
        used |= survey_is_acknowledged(op) && history_writer(op) == (uint8_t)scope;
        if (stop == NULL)
            continue;
        if (tally.outage != &stops->at[stop->outage]) {
            conclude(search, &tally, table);
            tally = (struct tally){.outage = &stops->at[stop->outage]};
        }
        add_request(search, &tally, op, used);
    }
    conclude(search, &tally, table);
}

void outages_measure(const struct survey *survey)
{
    const struct stops *stops = &survey->stops;
    const struct item_requests all = survey_sort_by_table(survey, failover_counts);
    bool *tried cleanup(array_free) = xcalloc(stops->count, sizeof(*tried));
    struct search search = {survey, .tried = tried};
    for (uint32_t i = 0; i < all.count; i++)
        numbers_raise(&search.end_ns, all.at[i].at_ns);
    for (uint32_t from = 0, to = 0; from < all.count; from = to) {
        while (to < all.count && all.at[to].item == all.at[from].item)
            to++;
        const struct item_requests requests = {all.at + from, to - from};
        for (uint64_t left = stops->regions; left != 0; left &= left - 1) {
            uint8_t region = (uint8_t)__builtin_ctzll(left);
            follow_table(&search, requests, stops_scope(region, 0));
            follow_table(&search, requests, stops_scope(region, requests.at[0].op->table));
        }
    }
    for (uint32_t i = 0; i < stops->count; i++)
        if (stops->at[i].outage == i)
            report(&search, &(struct tally){.outage = &stops->at[i]}, 0,
                   tried[i] ? FAILOVER_MOVED : FAILOVER_IDLE);
    free(all.at);
}
