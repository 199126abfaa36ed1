/* SPDX-License-Identifier: Apache-2.0 */
/* The waits that failed connects may hide. While a Region's endpoint is unreachable, a program that
 * tries it looks like one that is idle. So each pause of a table that may use the endpoint raises
 * the upper bound. */

#include "chaos/verdict/check/availability/failover_internal.h"

#include <stdlib.h>

#include "chaos/verdict/history/items.h"

/* One table and one Region's endpoint. The flags are of the requests before the present outage. */
struct lane {
    const struct survey *survey;
    struct item_requests requests; /* those that follow */
    uint64_t end_ns;               /* of the program */
    uint16_t table;
    uint8_t region;
    bool ever_written, all_timed; /* at any endpoint and time */
    bool begun;                   /* it has used some endpoint */
    bool used, written;           /* at this endpoint */
    bool has_own, has_others;     /* writes that belong to this Region, and to others */
    bool homes_unclear;           /* a write here has no home, or this home has had a stray */
    bool away;                    /* its writes have failed over, and have not come back */
    bool had_failover;
};

/* A write belongs to its home, or without one to the Region that it was sent to. */
static uint8_t owner_of(const struct history_op *op)
{
    return op->home != 0 ? op->home - 1 : op->region;
}

/* Updates the flags. A write that has failed over is neither a stray nor another Region's own. */
static void pass_request(struct lane *lane, const struct history_op *op)
{
    bool here = op->region == lane->region;
    lane->begun |= op->at_endpoint;
    lane->used |= op->at_endpoint && here;
    if (!survey_is_acknowledged(op))
        return;
    bool stopped = stops_find_in(&lane->survey->stops, stops_scope(lane->region, 0), op) != NULL;
    lane->away = here ? lane->away && stopped : lane->away || stopped;
    lane->had_failover |= lane->away;
    bool own = owner_of(op) == lane->region || (op->home == 0 && lane->away && lane->has_own);
    bool strayed = own && !here && !lane->had_failover;
    lane->written |= op->at_endpoint && here;
    lane->has_own |= own;
    lane->has_others |= !own || strayed;
    lane->homes_unclear |= (here && op->home == 0) || strayed;
}

static bool is_shared(const struct lane *lane)
{
    return lane->written && lane->has_own && lane->has_others;
}

/* Whether the request ends a pause. */
static bool is_success(const struct lane *lane, const struct history_op *op)
{
    if (!(lane->begun ? lane->written : lane->ever_written))
        return history_is_good(op) && !survey_is_acknowledged(op);
    return survey_is_acknowledged(op) &&
           (!is_shared(lane) || lane->homes_unclear || owner_of(op) == lane->region);
}

/* Names the outage after the stop that began nearest to it. A crash has no such stop. */
static struct failover_mark mark_start(const struct lane *lane, const struct incident *outage)
{
    const struct failover_options *options = lane->survey->options;
    struct rto_fault stop = {outage->from_ns, outage->to_ns, outage->regions, true,
                             lane->table,     "outage"};
    uint64_t nearest_ns = UINT64_MAX;
    for (uint32_t i = 0; i < options->fault_count; i++) {
        const struct rto_fault *fault = &options->faults[i];
        uint64_t apart_ns = (uint64_t)llabs((int64_t)(fault->from_ns - stop.from_ns));
        if (fault->stops && fault->regions & stop.regions && fault->from_ns < stop.to_ns &&
            fault->to_ns > stop.from_ns && apart_ns < nearest_ns) {
            stop.verb = fault->verb;
            nearest_ns = apart_ns;
        }
    }
    return (struct failover_mark){outage->from_ns, .stop = stop};
}

static void raise_pause(struct failover_wait *longest, struct failover_mark from,
                        struct failover_mark to)
{
    uint64_t ns = numbers_since(from.at_ns, to.at_ns);
    if (ns >= longest->ns)
        *longest = (struct failover_wait){ns, FAILOVER_OF_TABLE, FAILOVER_PERHAPS_CONNECTING, from,
                                          .to = to};
}

static void measure_outage(const struct lane *lane, const struct incident *outage)
{
    const struct failover_options *options = lane->survey->options;
    const struct failover_mark start = mark_start(lane, outage);
    struct failover_mark last = start;
    struct failover_wait longest = {0};
    bool moved = false;
    for (uint32_t i = 0; i < lane->requests.count && last.at_ns < outage->to_ns; i++) {
        const struct history_op *op = lane->requests.at[i].op;
        if (op->intended_ns < outage->from_ns || !is_success(lane, op))
            continue;
        raise_pause(&longest, last, survey_end_of(op));
        last = survey_end_of(op);
        moved |= op->region != lane->region && op->return_ns <= outage->to_ns;
    }
    if (last.at_ns < outage->to_ns)
        raise_pause(&longest, last, (struct failover_mark){.at_ns = lane->end_ns});
    if (last.op == NULL)
        longest.ns = RTO_UNKNOWN;
    else if (is_shared(lane) && lane->homes_unclear)
        longest = (struct failover_wait){RTO_UNKNOWN, FAILOVER_OF_TABLE, FAILOVER_TABLE_SHARED,
                                         .from = start};
    if (!moved || !lane->all_timed)
        survey_note(lane->survey, longest);
    if (!moved && lane->written && options->on_outage != NULL)
        options->on_outage(options->context,
                           (struct failover_outage){outage->from_ns, outage->to_ns,
                                                    FAILOVER_PERHAPS_STAYED, lane->table,
                                                    .region = lane->region});
}

static bool is_outage(const struct failover_options *options, const struct incident *incident)
{
    return incident->kind == INCIDENT_UNREACHABLE && incident->from_ns < incident->to_ns &&
           incident->from_ns <= options->judged_until_ns;
}

static void follow_lane(struct lane lane)
{
    incidents_each(outage, lane.survey->options->incidents) {
        if (!is_outage(lane.survey->options, outage) || outage->regions != UINT64_C(1)
                                                                               << lane.region)
            continue;
        for (; lane.requests.count > 0 && lane.requests.at->at_ns < outage->from_ns;
             lane.requests.count--)
            pass_request(&lane, lane.requests.at++->op);
        if (lane.used || !lane.begun)
            measure_outage(&lane, outage);
    }
}

static void follow_tables(const struct survey *survey, uint64_t regions, uint64_t end_ns)
{
    const struct item_requests all = survey_sort_by_table(survey, failover_counts);
    for (uint32_t next = 0; next < all.count;) {
        struct lane lane = {
            survey, {all.at + next, 0}, end_ns, all.at[next].op->table, .all_timed = true};
        bool uses_endpoints = false;
        for (; next < all.count && all.at[next].item == lane.table; next++) {
            const struct history_op *op = all.at[next].op;
            lane.requests.count++;
            uses_endpoints |= op->at_endpoint;
            lane.ever_written |= op->at_endpoint && survey_is_acknowledged(op);
            lane.all_timed &= !op->at_endpoint || op->timed;
        }
        for (uint64_t left = uses_endpoints ? regions : 0; left != 0; left &= left - 1) {
            lane.region = (uint8_t)__builtin_ctzll(left);
            follow_lane(lane);
        }
    }
    free(all.at);
}

void connects_measure(const struct survey *survey)
{
    const struct failover_options *options = survey->options;
    const struct history_op *longest = NULL; /* of the connects */
    uint64_t regions = 0, end_ns = options->ran_to_the_end ? options->judged_until_ns : 0;
    bool timed = false, untimed = false;
    incidents_each(incident, options->incidents)
        regions |= is_outage(options, incident) ? incident->regions : 0;
    for (uint32_t i = 0; i < survey->history->count && regions != 0; i++) {
        const struct history_op *op = &survey->history->ops[i];
        if (!failover_counts(op))
            continue;
        numbers_raise(&end_ns, op->return_ns);
        timed |= op->timed;
        untimed |= op->at_endpoint && !op->timed && !op->probe;
        if (op->connect && (longest == NULL || op->return_ns - op->intended_ns >
                                                   longest->return_ns - longest->intended_ns))
            longest = op;
    }
    if (timed || untimed)
        follow_tables(survey, regions, end_ns);
    if (longest != NULL && (untimed || !timed))
        survey_note(survey,
                    (struct failover_wait){0, FAILOVER_OF_REQUEST, FAILOVER_CONNECT_HUNG,
                                           survey_start_of(longest), .to = survey_end_of(longest)});
}
