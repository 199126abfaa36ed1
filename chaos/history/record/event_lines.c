/* SPDX-License-Identifier: Apache-2.0 */
/* Writes and reads events.ndjson, which holds all of the evidence but for the
 * history. The first line is "run". Each kind of line is a row of `kinds`: a table of fields, and a
 * function that checks a line and adds it to the evidence. */

#include "chaos/history/record/saved.h"

#include <inttypes.h>

#include "chaos/history/operations/user_request.h"
#include "conflict/base/array.h"
#include "conflict/home.h"

enum { SAMPLES_MAX = 1 << 20, LOSSES_MAX = 4096, LEDGER_MAX = 1 << 23, ITEMS_MAX = 1 << 24 };
enum { RULE_SETS_MAX = 1 << 10, MOVES_MAX = 1 << 18 }; /* more than a cluster keeps */

/* ---- Tables ---- */

#define NAME_OF_VERB(enumerator, name, ...) name,
#define NAME_OF(enumerator, name) name,
static const char *const verbs[] = {SCENARIO_VERB_MAP(NAME_OF_VERB) NULL};
static const char *const classes[] = {HOME_CLASS_MAP(NAME_OF) NULL};
static const char *const balancer_kinds[] = {BALANCER_KINDS(NAME_OF) NULL};
static const char *const incident_kinds[] = {INCIDENT_KINDS(NAME_OF) NULL};
static const char *const need_servers[] = {NEED_SERVERS(NAME_OF) NULL};
static const char *const need_failures[] = {NEED_FAILURES(NAME_OF) NULL};
static const char *const fates[] = {"kept", "deleted", "gone", "gone_alone", "unexplained", NULL};

static const struct line_field run_fields[] = {
    {LINE_OF(evidence, began_ns), .type = LINE_U64, .required = true},
    {LINE_OF(evidence, ended_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(evidence, began_wall_ms), .type = LINE_U64, .required = true},
    {LINE_OF(evidence, scenario_file), .type = LINE_TEXT, .required = true},
    {LINE_OF(evidence, seed), .type = LINE_U64, .required = true},
    {LINE_OF(evidence, version), .type = LINE_TEXT, .required = true},
    {LINE_OF(evidence, stopped), .type = LINE_TEXT},
    {LINE_OF(evidence, harness), .type = LINE_TEXT},
    {LINE_OF(evidence, lost_ns), .type = LINE_MOMENT, .none = RPO_NEVER},
    {LINE_OF(evidence, lost_regions), .type = LINE_REGIONS},
    {LINE_OF(evidence, down_regions), .type = LINE_REGIONS},
    {LINE_OF(evidence, gone_regions), .type = LINE_REGIONS},
    {LINE_OF(evidence, healed_ns), .type = LINE_MOMENT},
    {LINE_OF(evidence, converged_ns), .type = LINE_MOMENT},
    {LINE_OF(evidence, region_rpo_count), .type = LINE_U64, .none = UINT64_MAX},
    {LINE_OF(evidence, region_rpo_why), .type = LINE_TEXT},
    {LINE_OF(evidence, title), .type = LINE_TEXT},
    {LINE_OF(evidence, tables_unmet), .type = LINE_TEXT},
    {LINE_OF(evidence, requests_due), .type = LINE_U64},
    {LINE_OF(evidence, requests_late), .type = LINE_U64},
    {LINE_OF(evidence, ids_since_ns), .type = LINE_MOMENT},
    {LINE_OF(evidence, asked_per_s), .type = LINE_U64},
    {LINE_OF(evidence, begun_per_s), .type = LINE_U64},
    {LINE_OF(evidence, logged_writes), .type = LINE_U64},
    {LINE_OF(evidence, direct_writes), .type = LINE_U64},
    {LINE_OF(evidence, unheard_writes), .type = LINE_U64},
    {LINE_OF(evidence, omitted.items), .type = LINE_U64},
    {LINE_OF(evidence, omitted.different), .type = LINE_U64},
    {LINE_OF(evidence, omitted.zombies), .type = LINE_U64},
    {LINE_OF(evidence, omitted.vanished), .type = LINE_U64},
    {LINE_OF(evidence, omitted.changed), .type = LINE_U64},
    {LINE_OF(evidence, exited), .type = LINE_BOOL},
    {LINE_OF(evidence, exit_code), .type = LINE_INT},
    {LINE_OF(evidence, cut_off), .type = LINE_BOOL},
    {LINE_OF(evidence, notes_crashes), .type = LINE_BOOL},
    {LINE_OF(evidence, crashed_ns), .type = LINE_MOMENT},
    {LINE_OF(evidence, user_check.ended), .type = LINE_BOOL},
    {LINE_OF(evidence, user_check.exit_code), .type = LINE_INT},
    {LINE_OF(evidence, of_options), .type = LINE_BOOL},
    {LINE_OF(evidence, marks_stale), .type = LINE_BOOL},
    {LINE_OF(evidence, has_peaks), .type = LINE_BOOL},
    {LINE_OF(evidence, triggers.counted), .type = LINE_BOOL},
    {LINE_OF(evidence, triggers.partial), .type = LINE_BOOL},
    {LINE_OF(evidence, triggers.left_out), .type = LINE_BOOL},
    {LINE_OF(evidence, triggers.twice), .type = LINE_U64},
    {LINE_OF(evidence, triggers.never), .type = LINE_U64},
    {LINE_OF(evidence, triggers.lost), .type = LINE_U64},
    {LINE_OF(evidence, triggers.perhaps_twice), .type = LINE_U64},
    {LINE_OF(evidence, triggers.perhaps_lost), .type = LINE_U64},
    {LINE_OF(evidence, lists_functions), .type = LINE_BOOL},
    {.key = "user_log.moving",
     .offset = offsetof(struct evidence, balancer_log.moving),
     .type = LINE_BOOL},
    {.key = "user_log.forgotten_ns",
     .offset = offsetof(struct evidence, balancer_log.forgotten_ns),
     .type = LINE_MOMENT},
    {LINE_OF(evidence, requests.source), .type = LINE_NAME, .names = operation_sources},
    {LINE_OF(evidence, journeys.source), .type = LINE_NAME, .names = operation_sources},
    {LINE_OF(evidence, requests.forgotten_ns), .type = LINE_MOMENT},
    {LINE_OF(evidence, operations.source), .type = LINE_NAME, .names = operation_sources},
    {LINE_OF(evidence, operations.stopped_ns), .type = LINE_MOMENT},
    {LINE_OF(evidence, operations.forgotten_ns), .type = LINE_MOMENT},
    {LINE_OF(evidence, operations.unread.count), .type = LINE_U64},
    {LINE_OF(evidence, operations.unread.first_line), .type = LINE_U64},
    {LINE_OF(evidence, operations.unread.why), .type = LINE_TEXT},
    {0},
};

static const struct line_field phase_fields[] = {
    {LINE_OF(evidence_phase, name), .type = LINE_TEXT, .required = true},
    {LINE_OF(evidence_phase, from_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(evidence_phase, to_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(evidence_phase, timed_out), .type = LINE_BOOL},
    {0},
};

static const struct line_field fault_fields[] = {
    {LINE_OF(evidence_fault, id), .type = LINE_TEXT, .required = true},
    {LINE_OF(evidence_fault, verb), .type = LINE_NAME, .names = verbs, .required = true},
    {LINE_OF(evidence_fault, target), .type = LINE_TEXT},
    {LINE_OF(evidence_fault, scope), .type = LINE_TEXT},
    {LINE_OF(evidence_fault, regions), .type = LINE_REGIONS},
    {LINE_OF(evidence_fault, from_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(evidence_fault, to_ns), .type = LINE_MOMENT},
    {LINE_OF(evidence_fault, evidence), .type = LINE_TEXT},
    {LINE_OF(evidence_fault, effective), .type = LINE_BOOL},
    {LINE_OF(evidence_fault, missed), .type = LINE_BOOL},
    {LINE_OF(evidence_fault, refused), .type = LINE_BOOL},
    {0},
};

static const struct line_field event_fields[] = {
    {LINE_OF(evidence_event, at_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(evidence_event, region), .type = LINE_REGION, .none = SCENARIO_REGION_NONE},
    {LINE_OF(evidence_event, kind), .type = LINE_TEXT, .required = true},
    {LINE_OF(evidence_event, text), .type = LINE_TEXT, .required = true},
    {0},
};

static const struct line_field loss_fields[] = {
    {LINE_OF(evidence_loss, at_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(evidence_loss, region), .type = LINE_REGION, .required = true},
    {LINE_OF(evidence_loss, why), .type = LINE_NAME, .names = evidence_loss_names,
     .required = true},
    {LINE_OF(evidence_loss, kept), .type = LINE_BOOL},
    {0},
};

static const struct line_field calls_fields[] = {
    {LINE_OF(evidence_calls, from), .type = LINE_REGION, .required = true},
    {LINE_OF(evidence_calls, to), .type = LINE_REGION, .required = true},
    {LINE_OF(evidence_calls, count), .type = LINE_U64},
    {LINE_OF(evidence_calls, cut), .type = LINE_U64},
    {0},
};

static const struct line_field need_fields[] = {
    {LINE_OF(need, caller), .type = LINE_REGION, .none = SCENARIO_REGION_NONE},
    {LINE_OF(need, region), .type = LINE_TEXT, .required = true},
    {LINE_OF(need, service), .type = LINE_TEXT, .required = true},
    {LINE_OF(need, operation), .type = LINE_TEXT},
    {LINE_OF(need, resource), .type = LINE_TEXT},
    {LINE_OF(need, server), .type = LINE_NAME, .names = need_servers, .required = true},
    {LINE_OF(need, count), .type = LINE_U64},
    {LINE_OF(need, at_start), .type = LINE_U64},
    {0},
};

static const struct line_field need_failure_fields[] = {
    {LINE_OF(need_failure, at_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(need_failure, need), .type = LINE_U32},
    {LINE_OF(need_failure, kind), .type = LINE_NAME, .names = need_failures, .required = true},
    {LINE_OF(need_failure, of_further), .type = LINE_BOOL},
    {0},
};

static const struct line_field leader_gap_fields[] = {
    {LINE_OF(evidence_leader_gap, table), .type = LINE_TEXT, .required = true},
    {LINE_OF(evidence_leader_gap, from_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(evidence_leader_gap, to_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(evidence_leader_gap, open), .type = LINE_BOOL},
    {0},
};

static const struct line_field peak_fields[] = {
    {LINE_OF(evidence_peak, region), .type = LINE_REGION, .required = true},
    {LINE_OF(evidence_peak, table), .type = LINE_U64},
    {LINE_OF(evidence_peak, count), .type = LINE_U64},
    {LINE_OF(evidence_peak, count_most), .type = LINE_U64, .none = UINT64_MAX},
    {LINE_OF(evidence_peak, age_ns), .type = LINE_U64},
    {LINE_OF(evidence_peak, age_most_ns), .type = LINE_U64, .none = UINT64_MAX},
    {LINE_OF(evidence_peak, written), .type = LINE_BOOL},
    {0},
};

static const struct line_field function_fields[] = {
    {LINE_OF(evidence_function, name), .type = LINE_TEXT},
    {LINE_OF(evidence_function, table), .type = LINE_TEXT},
    {LINE_OF(evidence_function, gap), .type = LINE_TEXT},
    {LINE_OF(evidence_function, regions), .type = LINE_REGIONS},
    {0},
};

static const struct line_field change_fields[] = {
    {LINE_OF(evidence_change, item), .type = LINE_U64},
    {LINE_OF(evidence_change, region), .type = LINE_REGION, .none = SCENARIO_REGION_NONE},
    {LINE_OF(evidence_change, made_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(evidence_change, arrived_ns), .type = LINE_MOMENT},
    {LINE_OF(evidence_change, failed_ns), .type = LINE_MOMENT},
    {LINE_OF(evidence_change, handled_ns), .type = LINE_MOMENT},
    {LINE_OF(evidence_change, takers), .type = LINE_REGIONS},
    {LINE_OF(evidence_change, handlers), .type = LINE_REGIONS},
    {LINE_OF(evidence_change, as_new), .type = LINE_REGIONS},
    {LINE_OF(evidence_change, log_index), .type = LINE_U64},
    {LINE_OF(evidence_change, partition), .type = LINE_U32},
    {LINE_OF(evidence_change, removal), .type = LINE_BOOL},
    {LINE_OF(evidence_change, discarded), .type = LINE_BOOL},
    {LINE_OF(evidence_change, never), .type = LINE_BOOL},
    {0},
};

static const struct line_field incident_fields[] = {
    {LINE_OF(incident, kind), .type = LINE_NAME, .names = incident_kinds, .required = true},
    {LINE_OF(incident, regions), .type = LINE_REGIONS},
    {LINE_OF(incident, from_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(incident, to_ns), .type = LINE_MOMENT, .none = INCIDENT_LASTS},
    {LINE_OF(incident, amount_ns), .type = LINE_I64},
    {0},
};

static const struct line_field table_fields[] = {
    {LINE_OF(evidence_table, id), .type = LINE_TEXT, .required = true},
    {LINE_OF(evidence_table, name), .type = LINE_TEXT, .required = true},
    {LINE_OF(evidence_table, fate), .type = LINE_NAME, .names = fates, .required = true},
    {LINE_OF(evidence_table, regions), .type = LINE_REGIONS},
    {LINE_OF(evidence_table, missing), .type = LINE_REGIONS},
    {LINE_OF(evidence_table, stranded_count), .type = LINE_U64},
    {LINE_OF(evidence_table, had_items), .type = LINE_BOOL},
    {LINE_OF(evidence_table, lost_count), .type = LINE_U64, .none = UINT64_MAX},
    {0},
};

#define OF_SAMPLE(member)                                                                          \
    .key = #member, .offset = offsetof(struct evidence_sample, region[0].member) -                 \
                              offsetof(struct evidence_sample, region[0])

static const struct line_field sample_fields[] = {
    {OF_SAMPLE(up), .type = LINE_BOOL},
    {OF_SAMPLE(paused), .type = LINE_BOOL},
    {OF_SAMPLE(leads), .type = LINE_U32},
    {OF_SAMPLE(pending), .type = LINE_U64},
    {OF_SAMPLE(lag_ns), .type = LINE_U64},
    {OF_SAMPLE(clock_offset_ns), .type = LINE_I64},
    {OF_SAMPLE(conflicts), .type = LINE_U64},
    {OF_SAMPLE(resident_bytes), .type = LINE_U64},
    {OF_SAMPLE(descriptors), .type = LINE_U32},
    {OF_SAMPLE(median_lag_ns), .type = LINE_U64},
    {OF_SAMPLE(overflows), .type = LINE_U32},
    {OF_SAMPLE(replicated_ns), .type = LINE_MOMENT},
    {0},
};

static const struct line_field row_fields[] = {
    {LINE_OF(ledgers_row, table), .type = LINE_U16},
    {LINE_OF(ledgers_row, key), .type = LINE_U32, .required = true},
    {LINE_OF(ledgers_row, stamp), .type = LINE_U32},
    {LINE_OF(ledgers_row, winner), .type = LINE_U64},
    {LINE_OF(ledgers_row, loser), .type = LINE_U64},
    {LINE_OF(ledgers_row, regions), .type = LINE_REGIONS},
    {LINE_OF(ledgers_row, late), .type = LINE_BOOL},
    {0},
};

static const struct line_field item_fields[] = {
    {LINE_OF(converge_item, table), .type = LINE_U16},
    {LINE_OF(converge_item, key), .type = LINE_U32, .required = true},
    {LINE_OF(converge_item, name), .type = LINE_TEXT},
    {LINE_OF(converge_item, element), .type = LINE_U64},
    {LINE_OF(converge_item, value), .type = LINE_U64},
    {LINE_OF(converge_item, digest), .type = LINE_U64, .required = true},
    {0},
};

static const struct line_field time_fields[] = {
    {LINE_OF(evidence_sample, at_ns), .type = LINE_MOMENT, .required = true},
    {0},
};

static const struct line_field scan_fields[] = {
    {LINE_OF(converge_scan, region), .type = LINE_REGION, .required = true},
    {.key = "items",
     .offset = offsetof(struct converge_scan, count),
     .type = LINE_U32,
     .required = true},
    {0},
};

static const struct line_field counts_fields[] = {
    {LINE_OF(takeover_counts, partial), .type = LINE_REGIONS},
    {0},
};
static const struct line_field tally_fields[] = {
    {LINE_OF(takeover_tally, table), .type = LINE_TEXT, .required = true},
    {LINE_OF(takeover_tally, class), .type = LINE_NAME, .names = classes, .required = true},
    {LINE_OF(takeover_tally, region), .type = LINE_REGION, .required = true},
    {LINE_OF(takeover_tally, home), .type = LINE_REGION, .none = SCENARIO_REGION_NONE},
    {LINE_OF(takeover_tally, count), .type = LINE_U64, .required = true},
    {LINE_OF(takeover_tally, first_ns), .type = LINE_MOMENT},
    {LINE_OF(takeover_tally, last_ns), .type = LINE_MOMENT},
    {LINE_OF(takeover_tally, down_ns), .type = LINE_MOMENT},
    {LINE_OF(takeover_tally, move), .type = LINE_U64},
    {0},
};
static const struct line_field outage_fields[] = {
    {LINE_OF(takeover_outage, home), .type = LINE_REGION, .required = true},
    {LINE_OF(takeover_outage, down_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(takeover_outage, back_ns), .type = LINE_MOMENT},
    {LINE_OF(takeover_outage, table), .type = LINE_TEXT},
    {0},
};
static const struct line_field stray_fields[] = {
    {LINE_OF(evidence_stray, at_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(evidence_stray, text), .type = LINE_TEXT, .required = true},
    {LINE_OF(evidence_stray, table), .type = LINE_TEXT},
    {0},
};

static const struct line_field rules_fields[] = {
    {LINE_OF(routing_table, name), .type = LINE_TEXT, .required = true},
    {LINE_OF(routing_table, unmatched), .type = LINE_TEXT},
    {LINE_OF(routing_table, unmatched_count), .type = LINE_U64},
    {LINE_OF(routing_table, settle_ns), .type = LINE_U64},
    {LINE_OF(routing_table, homes), .type = LINE_REGIONS},
    {LINE_OF(routing_table, strong), .type = LINE_BOOL},
    {0},
};

static const struct line_field move_fields[] = {
    {LINE_OF(routing_move, table), .type = LINE_TEXT, .required = true},
    {LINE_OF(routing_move, version), .type = LINE_U64},
    {LINE_OF(routing_move, at_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(routing_move, serving), .type = LINE_REGIONS},
    {LINE_OF(routing_move, late), .type = LINE_U64},
    {LINE_OF(routing_move, to), .type = LINE_REGION, .required = true},
    {LINE_OF(routing_move, drained), .type = LINE_BOOL},
    {LINE_OF(routing_move, delayed), .type = LINE_BOOL},
    {LINE_OF(routing_move, draining), .type = LINE_BOOL},
    {0},
};

static const struct line_field balancer_fields[] = {
    {LINE_OF(balancer_event, at_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(balancer_event, region), .type = LINE_REGION, .required = true},
    {LINE_OF(balancer_event, kind), .type = LINE_NAME, .names = balancer_kinds, .required = true},
    {0},
};

/* Releases up to 0.7.0 wrote these lines, for an event or for the like requests of 0.1 s. */
struct balancer_bin {
    uint64_t from_ns, last_ns, to_ns, slowest_ns;
    uint32_t count;
    uint8_t region, kind; /* enum balancer_kind, or BALANCER_KIND_COUNT + enum user_kind */
};

static const char *const bin_kinds[] = {BALANCER_KINDS(NAME_OF) "good",
                                        "client_error",
                                        "upgraded",
                                        "failed",
                                        "unanswered",
                                        "refused",
                                        "left",
                                        "waiting",
                                        NULL};

static const struct line_field bin_fields[] = {
    {LINE_OF(balancer_bin, kind), .type = LINE_NAME, .names = bin_kinds, .required = true},
    {LINE_OF(balancer_bin, region), .type = LINE_REGION, .required = true},
    {LINE_OF(balancer_bin, count), .type = LINE_U32, .none = 1},
    {LINE_OF(balancer_bin, slowest_ns), .type = LINE_U64},
    {LINE_OF(balancer_bin, from_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(balancer_bin, last_ns), .type = LINE_MOMENT, .required = true},
    {LINE_OF(balancer_bin, to_ns), .type = LINE_MOMENT, .required = true},
    {0},
};

/* ---- Adding a line to the evidence. Each function returns NULL, or what is wrong. ---- */

union row {
    struct evidence_phase phase;
    struct evidence_fault fault;
    struct evidence_event event;
    struct evidence_loss loss;
    struct evidence_calls calls;
    struct need need;
    struct need_failure need_failure;
    struct evidence_leader_gap leader_gap;
    struct evidence_peak peak;
    struct evidence_function function;
    struct evidence_change change;
    struct incident incident;
    struct evidence_table table;
    struct evidence_sample sample;
    struct ledgers_row ledger;
    struct converge_scan scan;
    struct converge_item item;
    struct takeover_counts counts;
    struct takeover_tally tally;
    struct takeover_outage outage;
    struct evidence_stray stray;
    struct routing_table rules;
    struct routing_move move;
    struct balancer_event balancer_event;
    struct balancer_bin bin;
};

static const char too_many[] = "more lines of this type than a run notes";

static const char *add_phase(struct saved_reader *reader, const union row *row)
{
    struct evidence *evidence = reader->evidence;
    if (evidence->phase_count == SCENARIO_PHASES_MAX)
        return "more phases than a scenario can have";
    evidence->phases[evidence->phase_count++] = row->phase;
    return row->phase.from_ns > row->phase.to_ns ? "to_ns: is before from_ns" : NULL;
}

static const char *add_fault(struct saved_reader *reader, const union row *row)
{
    struct evidence_fault *fault = evidence_fault(reader->evidence);
    if (fault == NULL)
        return "more faults than a scenario can have";
    *fault = row->fault;
    if (fault->to_ns != 0 && fault->from_ns > fault->to_ns)
        return "to_ns: is before from_ns";
    return fault->refused && fault->effective ? "refused: and effective, which exclude each other"
                                              : NULL;
}

static const char *add_event(struct saved_reader *reader, const union row *row)
{
    struct evidence *evidence = reader->evidence;
    if (evidence->event_count == EVIDENCE_EVENTS_MAX)
        return "more events than a run notes";
    *arena_add(&evidence->arena, evidence->events, evidence->event_count, evidence->event_cap) =
        row->event;
    return NULL;
}

/* What the first line tells of all losses holds for each, so it is as it was when they are in. */
static const char *add_loss(struct saved_reader *reader, const union row *row)
{
    struct evidence *evidence = reader->evidence;
    const struct evidence_loss loss = row->loss;
    if (evidence->disk_loss_count == LOSSES_MAX)
        return "more losses than a run notes";
    if (!(evidence->lost_regions >> loss.region & 1) || evidence->lost_ns == RPO_NEVER ||
        loss.at_ns > evidence->lost_ns)
        return "a loss that the line of the run does not know of";
    for (uint32_t i = 0; i < evidence->disk_loss_count; i++) {
        const struct evidence_loss *other = &evidence->disk_losses[i];
        if (other->region == loss.region &&
            ((other->at_ns == loss.at_ns && other->why == loss.why) || (other->kept && loss.kept)))
            return "a loss that is above, or kept in the place of one above";
    }
    evidence_lost(evidence, loss.at_ns, loss.region, loss.why, loss.kept);
    return NULL;
}

static const char *add_calls(struct saved_reader *reader, const union row *row)
{
    struct evidence *evidence = reader->evidence;
    if (evidence->calls_count == SCENARIO_REGIONS_MAX * SCENARIO_REGIONS_MAX)
        return too_many;
    *arena_add(&evidence->arena, evidence->calls, evidence->calls_count, evidence->calls_cap) =
        row->calls;
    return NULL;
}

static const char *add_need(struct saved_reader *reader, const union row *row)
{
    struct needs *needs = &reader->evidence->needs;
    if (needs->count == NEEDS_MAX)
        return too_many;
    *arena_add(&reader->evidence->arena, needs->at, needs->count, needs->cap) = row->need;
    return row->need.at_start > row->need.count ? "at_start: is above count" : NULL;
}

static const char *add_need_failure(struct saved_reader *reader, const union row *row)
{
    struct needs *needs = &reader->evidence->needs;
    if (needs->failure_count == NEED_FAILURES_MAX)
        return too_many;
    if (row->need_failure.need >= needs->count)
        return "need: is the index of no need above";
    if (needs->failure_count > 0 &&
        needs->failures[needs->failure_count - 1].at_ns > row->need_failure.at_ns)
        return "at_ns: is before that of the failure above";
    *arena_add(&reader->evidence->arena, needs->failures, needs->failure_count,
               needs->failure_cap) = row->need_failure;
    return NULL;
}

static const char *add_leader_gap(struct saved_reader *reader, const union row *row)
{
    if (reader->evidence->leader_gap_count == EVIDENCE_LEADER_GAPS_MAX)
        return too_many;
    evidence_add_leader_gap(reader->evidence, row->leader_gap);
    return row->leader_gap.from_ns > row->leader_gap.to_ns ? "to_ns: is before from_ns" : NULL;
}

static const char *add_peak(struct saved_reader *reader, const union row *row)
{
    struct evidence *evidence = reader->evidence;
    if (evidence->peak_count == EVIDENCE_PEAKS_MAX)
        return too_many;
    if (evidence->peak_count > 0 &&
        evidence->peaks[evidence->peak_count - 1].table > row->peak.table)
        return "table: is below that of the peak above";
    if (row->peak.count > row->peak.count_most || row->peak.age_ns > row->peak.age_most_ns)
        return "a peak that is above its upper bound";
    *arena_add(&evidence->arena, evidence->peaks, evidence->peak_count, evidence->peak_cap) =
        row->peak;
    return NULL;
}

static const char *add_function(struct saved_reader *reader, const union row *row)
{
    if (row->function.gap == NULL && (row->function.name == NULL || row->function.table == NULL))
        return "gap: a function without a name or a table needs one";
    return evidence_add_function(reader->evidence, row->function) ? NULL : too_many;
}

static const char *add_change(struct saved_reader *reader, const union row *row)
{
    const struct evidence *evidence = reader->evidence;
    const uint32_t count = evidence->function_count;
    if (count == 0 || evidence->functions[count - 1].name == NULL ||
        evidence->functions[count - 1].table == NULL)
        return "a change of no function and table";
    return evidence_add_change(reader->evidence, row->change) ? NULL : too_many;
}

static const char *add_incident(struct saved_reader *reader, const union row *row)
{
    struct incidents *list = &reader->evidence->incidents;
    if (list->count == INCIDENTS_ALIKE_MAX * INCIDENT_KIND_COUNT * SCENARIO_REGIONS_MAX)
        return too_many;
    *array_add(list->at, list->count, list->cap) = row->incident;
    return row->incident.from_ns > row->incident.to_ns ? "to_ns: is before from_ns" : NULL;
}

static const char *add_table(struct saved_reader *reader, const union row *row)
{
    if (reader->evidence->table_count == EVIDENCE_TABLES_MAX)
        return "more tables than a run notes";
    if (row->table.regions == 0 && row->table.fate != EVIDENCE_TABLE_DELETED)
        return "regions: only a deleted table has none";
    *evidence_table(reader->evidence) = row->table;
    return NULL;
}

static const char *add_sample(struct saved_reader *reader, const union row *row)
{
    struct evidence *evidence = reader->evidence;
    uint32_t count = evidence->sample_count;
    if (count == SAMPLES_MAX)
        return "more samples than a run takes";
    if (count > 0 && evidence->samples[count - 1].at_ns > row->sample.at_ns)
        return "at_ns: is before that of the sample above";
    *evidence_sample(evidence, row->sample.at_ns) = row->sample;
    return NULL;
}

static const char *add_ledger(struct saved_reader *reader, const union row *row)
{
    struct evidence *evidence = reader->evidence;
    if (evidence->ledger_count == LEDGER_MAX)
        return "more rows of ledgers than can be judged";
    *arena_add(&evidence->arena, evidence->ledger, evidence->ledger_count, reader->ledger_cap) =
        row->ledger;
    return NULL;
}

static const char *begin_scan(struct saved_reader *reader, struct converge_scan scan,
                              struct converge_scan *scans, uint32_t *count)
{
    if (scan.count > ITEMS_MAX)
        return "items: expected a whole number up to 2^24";
    for (uint32_t i = 0; i < *count; i++)
        if (scans[i].region == scan.region)
            return "region: has been scanned above";
    reader->scan = &scans[(*count)++]; /* there is room for each Region */
    reader->scan->region = scan.region;
    reader->items_left = scan.count;
    reader->item_cap = 0;
    return NULL;
}

static const char *add_scan(struct saved_reader *reader, const union row *row)
{
    return begin_scan(reader, row->scan, reader->evidence->scans, &reader->evidence->scan_count);
}

static const char *add_rescan(struct saved_reader *reader, const union row *row)
{
    return begin_scan(reader, row->scan, reader->evidence->rescans,
                      &reader->evidence->rescan_count);
}

static const char *add_item(struct saved_reader *reader, const union row *row)
{
    if (reader->items_left == 0)
        return "an item of no scan";
    *arena_add(&reader->evidence->arena, reader->items, reader->scan->count, reader->item_cap) =
        row->item;
    reader->scan->items = reader->items;
    reader->items_left--;
    return NULL;
}

static const char *add_counts(struct saved_reader *reader, const union row *row)
{
    if (reader->evidence->homes.counted)
        return "type: expected home_tally, home_outage or home_stray";
    reader->evidence->homes = (struct evidence_homes){.counted = true, .counts = row->counts};
    return NULL;
}

static const char *add_tally(struct saved_reader *reader, const union row *row)
{
    if (row->tally.count > UINT64_MAX / EVIDENCE_TALLIES_MAX)
        return "count: too large";
    return evidence_add_tally(reader->evidence, row->tally) ? NULL : too_many;
}

static const char *add_outage(struct saved_reader *reader, const union row *row)
{
    if (row->outage.back_ns != 0 && row->outage.back_ns < row->outage.down_ns)
        return "back_ns: is before down_ns";
    return evidence_add_outage(reader->evidence, row->outage) ? NULL : too_many;
}

static const char *add_stray(struct saved_reader *reader, const union row *row)
{
    return evidence_add_stray(reader->evidence, row->stray) ? NULL : too_many;
}

static const char *add_rules(struct saved_reader *reader, const union row *row)
{
    struct evidence_homes *homes = &reader->evidence->homes;
    if (homes->table_count == RULE_SETS_MAX)
        return too_many;
    *arena_add(&reader->evidence->arena, homes->tables, homes->table_count, homes->table_cap) =
        row->rules;
    return NULL;
}

static const char *add_move(struct saved_reader *reader, const union row *row)
{
    struct evidence_homes *homes = &reader->evidence->homes;
    if (homes->move_count == MOVES_MAX)
        return too_many;
    *arena_add(&reader->evidence->arena, homes->moves, homes->move_count, homes->move_cap) =
        row->move;
    return NULL;
}

static const char *add_balancer_event(struct saved_reader *reader, const union row *row)
{
    struct balancer_log *log = &reader->evidence->balancer_log;
    if (log->count == BALANCER_EVENTS_MAX)
        return too_many;
    *array_add(log->events, log->count, log->cap) = row->balancer_event;
    return NULL;
}

/* Turns a bin of requests into a merged operation, unless operations.ndjson has these requests. A
 * bin has no names, so it gives no failover time. Of a status it has only the class. */
static const char *add_bin(struct saved_reader *reader, const union row *row)
{
    static const uint16_t statuses[USER_KIND_COUNT] = {
        [USER_CLIENT_ERROR] = 400, [USER_UPGRADED] = 101, [USER_FAILED] = 500};
    const struct balancer_bin *bin = &row->bin;
    struct operation_log *log = &reader->evidence->requests;
    if (bin->from_ns > bin->to_ns || bin->slowest_ns > bin->to_ns - bin->from_ns)
        return "to_ns: is before from_ns, or before the end of the slowest request";
    if (bin->count == 0 || bin->count > OPERATION_COUNT_MAX)
        return "count: expected a whole number from 1 to below 2^24";
    if (bin->kind < BALANCER_KIND_COUNT)
        return add_balancer_event(
            reader, &(union row){.balancer_event = {bin->to_ns, bin->region, bin->kind}});
    if (reader->evidence->operations.source == OPERATIONS_OF_BALANCER)
        return NULL;
    const enum user_kind kind = (enum user_kind)(bin->kind - BALANCER_KIND_COUNT);
    struct operation merged = {bin->from_ns, bin->to_ns, bin->slowest_ns,
                               .count = bin->count & OPERATION_COUNT_MAX,
                               .region = bin->region & 15u};
    user_request_set_kind(log, kind, statuses[kind], &merged);
    log->source = OPERATIONS_OF_BALANCER;
    return operation_log_add(log, merged) ? NULL : too_many;
}

enum kind {
    PHASE,
    FAULT,
    EVENT,
    LOSS,
    CALLS,
    NEED,
    NEED_FAILURE,
    LEADER_GAP,
    PEAK,
    FUNCTION,
    CHANGE,
    INCIDENT,
    TABLE,
    SAMPLE,
    LEDGER,
    SCAN,
    RESCAN,
    ITEM,
    BALANCER,
    BIN,
    COUNTS,
    TALLY,
    OUTAGE,
    STRAY,
    RULES,
    MOVE
};

static const struct {
    const char *type;
    const struct line_field *fields;
    const char *(*add)(struct saved_reader *reader, const union row *row);
} kinds[] = {
    [PHASE] = {"phase", phase_fields, add_phase},
    [FAULT] = {"fault", fault_fields, add_fault},
    [EVENT] = {"event", event_fields, add_event},
    [LOSS] = {"loss", loss_fields, add_loss},
    [CALLS] = {"instance_calls", calls_fields, add_calls},
    [NEED] = {"need", need_fields, add_need},
    [NEED_FAILURE] = {"need_failure", need_failure_fields, add_need_failure},
    [LEADER_GAP] = {"leader_gap", leader_gap_fields, add_leader_gap},
    [PEAK] = {"at_risk", peak_fields, add_peak},
    [FUNCTION] = {"function", function_fields, add_function},
    [CHANGE] = {"change", change_fields, add_change},
    [INCIDENT] = {"incident", incident_fields, add_incident},
    [TABLE] = {"table", table_fields, add_table},
    [SAMPLE] = {"sample", time_fields, add_sample},
    [LEDGER] = {"ledger", row_fields, add_ledger},
    [SCAN] = {"scan", scan_fields, add_scan},
    [RESCAN] = {"rescan", scan_fields, add_rescan},
    [ITEM] = {"item", item_fields, add_item},
    [BALANCER] = {"switch_event", balancer_fields, add_balancer_event},
    [BIN] = {"switch", bin_fields, add_bin},
    [COUNTS] = {"home_counts", counts_fields, add_counts},
    [TALLY] = {"home_tally", tally_fields, add_tally},
    [OUTAGE] = {"home_outage", outage_fields, add_outage},
    [STRAY] = {"home_stray", stray_fields, add_stray},
    [RULES] = {"home_rules", rules_fields, add_rules},
    [MOVE] = {"home_move", move_fields, add_move},
};

/* ---- Writing ---- */

static void write_rows(struct saved_sink *sink, enum kind kind, const void *rows, uint32_t count,
                       size_t size)
{
    for (uint32_t i = 0; i < count; i++) {
        saved_line_begin(sink, kinds[kind].type, kinds[kind].fields, (const char *)rows + i * size);
        saved_line_end(sink);
    }
}

#define WRITE_ROWS(sink, kind, rows, count) write_rows(sink, kind, rows, count, sizeof(*(rows)))

static void write_sample(struct saved_sink *sink, const struct evidence_sample *sample)
{
    saved_line_begin(sink, kinds[SAMPLE].type, time_fields, sample);
    for (uint8_t i = 0; i < sink->lines.cluster->region_count; i++) {
        buf_append_text(&sink->to, i == 0 ? ",\"regions\":[{" : "},{");
        line_write(&sink->lines, sample_fields, &sample->region[i], true, &sink->to);
    }
    buf_append_text(&sink->to, "}]");
    saved_line_end(sink);
}

static void write_scans(struct saved_sink *sink, enum kind kind, const struct converge_scan *scans,
                        uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        WRITE_ROWS(sink, kind, &scans[i], 1);
        WRITE_ROWS(sink, ITEM, scans[i].items, scans[i].count);
    }
}

void event_lines_write(const struct evidence *evidence, struct saved_sink *sink)
{
    const struct evidence_homes *homes = &evidence->homes;
    buf_printf(&sink->to, "{\"type\":\"run\",\"format\":%d", SAVED_FORMAT);
    line_write(&sink->lines, run_fields, evidence, false, &sink->to);
    saved_line_end(sink);
    WRITE_ROWS(sink, PHASE, evidence->phases, evidence->phase_count);
    WRITE_ROWS(sink, FAULT, evidence->faults, evidence->fault_count);
    WRITE_ROWS(sink, EVENT, evidence->events, evidence->event_count);
    WRITE_ROWS(sink, LOSS, evidence->disk_losses, evidence->disk_loss_count);
    WRITE_ROWS(sink, CALLS, evidence->calls, evidence->calls_count);
    WRITE_ROWS(sink, NEED, evidence->needs.at, evidence->needs.count);
    WRITE_ROWS(sink, NEED_FAILURE, evidence->needs.failures, evidence->needs.failure_count);
    WRITE_ROWS(sink, LEADER_GAP, evidence->leader_gaps, evidence->leader_gap_count);
    WRITE_ROWS(sink, PEAK, evidence->peaks, evidence->peak_count);
    for (uint32_t i = 0; i < evidence->function_count; i++) {
        const struct evidence_function *function = &evidence->functions[i];
        WRITE_ROWS(sink, FUNCTION, function, 1);
        WRITE_ROWS(sink, CHANGE, function->changes, function->change_count);
    }
    WRITE_ROWS(sink, INCIDENT, evidence->incidents.at, evidence->incidents.count);
    WRITE_ROWS(sink, TABLE, evidence->tables, evidence->table_count);
    WRITE_ROWS(sink, BALANCER, evidence->balancer_log.events, evidence->balancer_log.count);
    WRITE_ROWS(sink, COUNTS, &homes->counts, homes->counted);
    WRITE_ROWS(sink, TALLY, homes->counts.tallies, homes->counts.tally_count);
    WRITE_ROWS(sink, OUTAGE, homes->outages, homes->outage_count);
    WRITE_ROWS(sink, STRAY, homes->strays, homes->stray_count);
    WRITE_ROWS(sink, RULES, homes->tables, homes->table_count);
    WRITE_ROWS(sink, MOVE, homes->moves, homes->move_count);
    for (uint32_t i = 0; i < evidence->sample_count; i++)
        write_sample(sink, &evidence->samples[i]);
    WRITE_ROWS(sink, LEDGER, evidence->ledger, evidence->ledger_count);
    write_scans(sink, SCAN, evidence->scans, evidence->scan_count);
    write_scans(sink, RESCAN, evidence->rescans, evidence->rescan_count);
}

/* ---- Reading ---- */

static bool read_run(struct saved_reader *reader, json_t *line, struct buf *why)
{
    struct evidence *evidence = reader->evidence;
    uint64_t format;
    const json_t *began = json_object_get(line, "began_ns");
    if (!saved_take_number(line, "format", UINT32_MAX, &format))
        return text_fail(why, "format: expected a whole number");
    if (format != SAVED_FORMAT)
        return text_fail(why,
                         "format: expected %d, which is what this version reads; %" PRIu64
                         " is of another one%s",
                         SAVED_FORMAT, format,
                         format == 1 ? ", whose files do not tell whether they are whole" : "");
    if (began == NULL || !line_u64_read(began, (uint64_t)INT64_MAX, &reader->lines.began_ns))
        return text_fail(why, "began_ns: expected a whole number below 2^63");
    json_object_del(line, "user_check.output"); /* older releases saved it */
    if (!line_read(&reader->lines, run_fields, line, evidence, why))
        return false;
    if (evidence->ended_ns < evidence->began_ns)
        return text_fail(why, "ended_ns: is before began_ns");
    evidence->phases = arena_array(&evidence->arena, struct evidence_phase, SCENARIO_PHASES_MAX);
    evidence->scans = arena_array(&evidence->arena, struct converge_scan, SCENARIO_REGIONS_MAX);
    evidence->rescans = arena_array(&evidence->arena, struct converge_scan, SCENARIO_REGIONS_MAX);
    reader->has_requests_file = evidence->requests.source != OPERATIONS_NONE;
    reader->begun = true;
    return true;
}

static bool take_regions(const struct lines *lines, json_t *line, struct evidence_sample *sample,
                         struct buf *why)
{
    static const char problem[] = "regions: expected a list with an object for each Region";
    json_t *list = json_object_get(line, "regions");
    if (json_array_size(list) != lines->cluster->region_count)
        return text_fail(why, "%s", problem);
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (!json_is_object(json_array_get(list, i)))
            return text_fail(why, "%s", problem);
        if (!line_read(lines, sample_fields, json_array_get(list, i), &sample->region[i], why))
            return false;
    }
    json_object_del(line, "regions");
    return true;
}

bool event_line_read(struct saved_reader *reader, const char *type, json_t *line, struct buf *why)
{
    bool first = strcmp(type, "run") == 0;
    if (first == reader->begun)
        return text_fail(why, "%s",
                         first ? "type: a second run" : "type: the first line must be a run");
    if (first)
        return read_run(reader, line, why);
    size_t kind = 0;
    while (kind < array_len(kinds) && strcmp(type, kinds[kind].type) != 0)
        kind++;
    if (kind != ITEM && reader->items_left > 0)
        return text_fail(why, "fewer items than their scan says");
    if (strcmp(type, "end") == 0)
        return saved_end_read(&reader->events, reader->lines.began_ns, line, why);
    if (kind == array_len(kinds))
        return text_fail(
            why, "type: expected run, phase, fault, event, loss, table, sample, ledger, scan, "
                 "rescan, item or end");
    if (kind > COUNTS && !reader->evidence->homes.counted)
        return text_fail(why, "type: expected home_counts first");
    union row row;
    memset(&row, 0, sizeof(row));
    if ((kind == SAMPLE && !take_regions(&reader->lines, line, &row.sample, why)) ||
        !line_read(&reader->lines, kinds[kind].fields, line, &row, why))
        return false;
    const char *problem = kinds[kind].add(reader, &row);
    return problem == NULL || text_fail(why, "%s", problem);
}
