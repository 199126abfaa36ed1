/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the counts of changes: in reports, in GET /v1/triggers, and as figures of a run. */

#include "chaos/aws/triggers/lambda_internal.h"
#include "chaos/base/text/text_output.h"
#include "chaos/history/evidence/evidence.h"
#include "conflict/base/array.h"
#include "conflict/base/numbers.h"
#include "conflict/base/time_units.h"

#define ALL_REGIONS UINT64_MAX
#define FRESH_NS (5 * SECOND_NS) /* for GET /v1/triggers, which waits for nothing */

/* ---- One function and table ---- */

static const char lost_unread[] =
    "a replica has writes of a lost one that were in no stream that was read";

struct account {
    struct change_question question;
    struct change_counts counts;
    const char *doubt;   /* why the counts are unknown; NULL: they are known */
    const char *partial; /* why unhandled changes may be missing; NULL: none is */
    bool ended;          /* the run is over, so `never` includes the waiting changes */
};

/* Nobody knows whether a waiting change will come: it may have expired, or fail that filter. */
static const char *why_at_least(const struct account *account)
{
    return account->partial == NULL && account->counts.waiting > 0 && !account->ended
               ? "some changes are outstanding, perhaps for good"
               : account->partial;
}

static uint64_t perhaps_lost(const struct change_counts *counts)
{
    return counts->perhaps_lost + counts->stranded;
}

static const char *doubt_of(const struct audit *audit)
{
    if (audit->tally.full)
        return "there are too many changes to count";
    if (audit->rewound)
        return "a store came back without its newest writes, so triggers may skip records";
    if (audit->last_calls > 0)
        return "it has not answered a trigger that now calls another function";
    if (audit->has_gap)
        return "records have expired before they were read for the count";
    if (audit->has_past)
        return "a trigger ran before counting began";
    if (audit->tally.unnamed)
        return "a record has no version, because an earlier release or a table copy made it";
    if (audit_is_failing(audit))
        return "a replica's stream cannot be read";
    if (audit_read_ns(audit, ALL_REGIONS) > audit->lambda->change_ns)
        return NULL;
    return audit->resting ? "no trigger calls it any more, and its streams were not read since a "
                            "Region last started or stopped"
                          : "a replica's stream has not been read to its end yet";
}

/* A mapping that has not begun, and will begin at the stream's end, delivers no earlier change. */
static bool may_deliver(const json_t *mapping)
{
    return json_object_get(mapping, "positions") != NULL ||
           !json_has_text(mapping_config(mapping), "StartingPosition", "LATEST");
}

/* The counts are exact only if the streams have been read to `until_ns`. */
static struct account account_of(const struct audit *audit, struct aws_span span, uint64_t until_ns)
{
    struct change_question question = {.since_ns = span.ended ? 0 : span.since_ns,
                                       .caught_up_ns = UINT64_MAX};
    for (uint32_t i = 0; i < CLUSTER_MAX; i++) {
        struct aws_region *region = audit->replicas[i].region;
        if (region == NULL)
            continue;
        question.down |= (uint64_t)(!region->started || region->paused) << i;
        if (region_is_forgotten(region->process))
            continue;
        json_each_member(uuid, mapping, aws_all(region, &lambda_mappings)) {
            uint64_t done_ns = json_get_whole(audit->done_ns, uuid);
            if (!audit_covers(audit, region, mapping) || !may_deliver(mapping))
                continue;
            bool alone = !(question.mapped >> i & 1);
            question.discarding &= ~(UINT64_C(1) << i);
            /* A restart goes back to the slowest lane, and delivers what others have discarded. */
            bool repeats = !region->started &&
                           json_get_whole(mapping_config(mapping), "ParallelizationFactor") > 1;
            question.discarding |=
                (uint64_t)(alone && !repeats && json_get_whole(mapping, "discarded") > 0) << i;
            question.mapped |= UINT64_C(1) << i;
            if (done_ns < question.caught_up_ns)
                question.caught_up_ns = done_ns;
        }
    }
    struct account account = {question, change_count(&audit->tally, question), doubt_of(audit),
                              audit_why_partial(audit), span.ended};
    account.counts.never += span.ended ? account.counts.waiting : 0;
    uint64_t read_ns = audit_read_ns(audit, ALL_REGIONS);
    if (account.partial == NULL && read_ns < until_ns)
        account.partial = "a replica's newest records have not been read";
    if (account.partial == NULL && account.counts.unread)
        account.partial = lost_unread;
    if (account.doubt == NULL && (account.counts.mixed || audit_overlaps(audit)))
        account.doubt = "tables of that name have been both replicas and separate tables";
    if (account.doubt == NULL && account.counts.lost > 0 && audit_may_be_deleted(audit))
        account.doubt = "its table was being deleted when the Region stopped";
    if (account.doubt == NULL && audit->resumed && account.counts.has_past)
        account.doubt = "a trigger has read a record from before counting began, and that change "
                        "may have been handled earlier";
    /* The others may have got a removed replica's last writes since they were asked. */
    bool stale = account.counts.lost > 0 && read_ns < audit->tally.removed_ns;
    if (account.doubt == NULL && (account.counts.unsure || stale))
        account.doubt = "a running replica cannot tell whether it has the changes of a lost one";
    return account;
}

static void name_regions(const struct audit *audit, uint64_t set, struct buf *to)
{
    for (uint32_t i = 0, count = (uint32_t)__builtin_popcountll(set); set != 0; set &= set - 1)
        buf_printf(to, "%s%s", text_separator(i++, count),
                   audit->lambda->cluster->regions[__builtin_ctzll(set)].name);
}

static void tell_causes(const struct audit *audit, const struct change_counts *counts,
                        struct buf *to)
{
    if (counts->twice_regions != 0) {
        buf_append_text(to, " The function fired for the same write in ");
        if (__builtin_popcountll(counts->twice_regions) > 2)
            buf_append_text(to, "two or more of ");
        name_regions(audit, counts->twice_regions, to);
        buf_append_text(to, ", because each replica's stream has the writes of all Regions.");
    }
    if (counts->twice_expired > 0)
        buf_printf(to,
                   " The function fired in several Regions for %s, because each replica deletes "
                   "such an item or receives its deletion.",
                   text_counted(counts->twice_expired, "expired item").text);
    if (counts->repeated > 0)
        buf_printf(to, " It got %s again in the same Region.",
                   text_counted(counts->repeated, "handled record").text);
    const struct {
        uint64_t count;
        const char *noun, *fate;
    } perhaps[] = {{counts->perhaps_twice, "more change", "twice"},
                   {counts->perhaps_lost, "more change", "that no running Region has"},
                   {counts->perhaps_handled, "change", "more than is counted here"}};
    for (size_t i = 0; i < array_len(perhaps); i++)
        if (perhaps[i].count > 0)
            buf_printf(to,
                       " Some invocations ended without a result, so it may have handled %s %s.",
                       text_counted(perhaps[i].count, perhaps[i].noun).text, perhaps[i].fate);
    if (counts->stranded > 0)
        buf_printf(to,
                   " It got %s that may be lost: the last copies were in replicas that are "
                   "inaccessible, or were forced out of the global table.",
                   text_counted(counts->stranded, "change").text);
    if (counts->lost > 0) {
        buf_append_text(
            to, " So the function has acted on writes that no longer exist. It handled them in ");
        name_regions(audit, counts->lost_regions, to);
        buf_append_u8(to, '.');
    }
}

/* A change from before a report's time may have expired or been lost within it. */
static void tell_earlier(const struct audit *audit, const struct change_counts *recent,
                         struct buf *to)
{
    if (!recent->has_earlier)
        return;
    const struct account all = account_of(audit, (struct aws_span){0}, audit->lambda->wanted_ns);
    uint64_t never = all.counts.never - recent->never, lost = all.counts.lost - recent->lost;
    uint64_t doubtful = perhaps_lost(&all.counts) - perhaps_lost(recent);
    if (all.doubt == NULL && never + lost + doubtful > 0)
        buf_printf(to,
                   " Of the changes from before this report's time, never handled: at least %s; "
                   "handled and then lost: %s%s.",
                   text_count(never).text, doubtful > 0 ? "at least " : "", text_count(lost).text);
}

/* With its Regions if the function also has a trigger on another table of that name. */
static void name_table(const struct audit *audit, struct buf *to)
{
    uint64_t regions = 0;
    bool has_namesake = false;
    list_each_of(const struct audit, other, &audit->lambda->audits)
        has_namesake |= other != audit && strcmp(other->table, audit->table) == 0 &&
                        strcmp(other->function, audit->function) == 0;
    for (uint32_t i = 0; i < CLUSTER_MAX && has_namesake; i++)
        regions |= (uint64_t)(audit->replicas[i].region != NULL) << i;
    buf_printf(to, "%s%s", audit->table, regions != 0 ? " in " : "");
    name_regions(audit, regions, to);
}

static void tell_audit(const struct audit *audit, struct aws_span span, json_t *lines)
{
    const struct account account = account_of(audit, span, audit->lambda->wanted_ns);
    const struct change_counts *counts = &account.counts;
    const char *why = why_at_least(&account);
    struct buf text cleanup(buf_deinit) = {0}, table cleanup(buf_deinit) = {0};
    name_table(audit, &table);
    if (account.doubt != NULL) {
        buf_printf(&text,
                   "It is unknown whether function %s handled each change of table %s once: %s.",
                   audit->function, buf_text(&table), account.doubt);
    } else {
        buf_printf(&text,
                   "%s %s has handled %s of table %s. Handled twice or more: %s%s. "
                   "Never handled: %s%s. "
                   "Handled, but the write was then lost: %s%s.",
                   span.ended ? "Function" : "So far, function", audit->function,
                   text_counted(counts->handled, "change").text, buf_text(&table),
                   counts->perhaps_twice > 0 ? "at least " : "", text_count(counts->twice).text,
                   why != NULL && counts->never > 0 ? "at least " : "",
                   why != NULL && counts->never == 0 ? "unknown" : text_count(counts->never).text,
                   perhaps_lost(counts) > 0 ? "at least " : "", text_count(counts->lost).text);
        if (counts->waiting > 0)
            buf_printf(&text,
                       span.ended ? " Of those never handled, %s%s still waited when the run ended."
                                  : " Not handled so far: %s%s.",
                       account.partial != NULL ? "at least " : "",
                       text_count(counts->waiting).text);
        if (why != NULL)
            buf_printf(&text, " \"Never handled\" has no exact count, because %s.", why);
        tell_causes(audit, counts, &text);
        tell_earlier(audit, counts, &text);
    }
    if (audit->discarded > 0)
        buf_printf(&text, " Its triggers have discarded %s in all, counting repeats.",
                   text_counted(audit->discarded, "record").text);
    if (audit->failed_calls > 0)
        buf_printf(
            &text,
            " %s of the function failed or were interrupted, and may still have had effects.",
            text_counted(audit->failed_calls, "call").text);
    aws_line(lines,
             account.doubt != NULL || counts->twice + counts->never + counts->lost > 0 ||
                 counts->perhaps_twice + perhaps_lost(counts) > 0 || why != NULL,
             "%s", buf_text(&text));
}

/* Its trigger may be in a file that Tidemark does not read, and the others' counts look whole. */
static void tell_uncounted(const struct lambda *lambda, const struct function *function,
                           json_t *lines)
{
    const char *name = function->target.name;
    for (const struct function *at = lambda->functions; at < function; at++)
        if (strcmp(at->target.name, name) == 0)
            return;
    list_each_of(const struct audit, audit, &lambda->audits)
        if (strcmp(audit->function, name) == 0)
            return;
    aws_line(lines, false,
             "No stream trigger of function %s has run since counting began, so the counts of "
             "changes leave it out.",
             name);
}

void account_report(struct cluster *cluster, struct aws_span span, json_t *lines)
{
    struct lambda *lambda = lambda_find(cluster);
    if (lambda == NULL)
        return;
    list_each_of(const struct audit, audit, &lambda->audits)
        if (span.scenario == NULL || scenario_counts_table(span.scenario, audit->table))
            tell_audit(audit, span, lines);
        else
            aws_line(lines, false,
                     "The counts leave out function %s on table %s, which is not judged.",
                     audit->function, audit->table);
    if (lambda->audits_full)
        aws_line(lines, true, "Only the first %d pairs of a function and a table are counted.",
                 AUDITS_MAX);
    else if (lambda->audit_count > 0)
        for (uint32_t i = 0; i < lambda->function_count; i++)
            if (!lambda->functions[i].is_hosted) /* its template is read */
                tell_uncounted(lambda, &lambda->functions[i], lines);
    cluster_each(process, cluster)
        if (aws_region_of(process) != NULL)
            mapping_status_tell(aws_region_of(process), true, lines);
}

/* ---- For programs ---- */

/* Whether a trigger is behind, and may yet deliver what another has. */
static bool may_fire_again(const struct audit *audit)
{
    list_each_of(const struct trigger, trigger, &audit->lambda->triggers)
        if (trigger->audit == audit && trigger->running &&
            trigger->follower.caught_up_ns < audit->lambda->wanted_ns)
            return json_object_size(audit->backlogs) > 1;
    return false;
}

static uint8_t index_of(const struct scenario_cluster *cluster, uint16_t id)
{
    for (uint8_t i = 0; i < cluster->region_count; i++)
        if (cluster->region[i].id == id)
            return i;
    return SCENARIO_REGION_NONE;
}

/* Whether no trigger took the change, and it was made before its wiped Region had its triggers
 * back. A strong table's record names no Region, so any wiped one may have made it. */
static bool lacked_trigger(const struct audit *audit, const struct change_fate *fate,
                           uint8_t region)
{
    for (uint32_t i = 0; i < CLUSTER_MAX && fate->takers == 0; i++)
        if ((i == region || region == SCENARIO_REGION_NONE) &&
            fate->made_ns <= audit->replicas[i].restored_ns)
            return true;
    return false;
}

/* Adds the function with its changes. It gets none if even their counts are in doubt. Records that
 * were lost with their Region's stream are no gap here, because they cannot fail the check. */
static void list_changes(const struct audit *audit, const struct account *account,
                         struct evidence *evidence)
{
    const char *partial = account->partial == lost_unread ? NULL : why_at_least(account);
    struct evidence_function function = {evidence_text(evidence, "%s", audit->function),
                                         evidence_text(evidence, "%s", audit->table),
                                         .gap = account->doubt != NULL ? account->doubt : partial};
    for (uint32_t i = 0; i < CLUSTER_MAX; i++) {
        function.regions |= (uint64_t)(audit->replicas[i].patterns != NULL) << i;
        if (audit->replicas[i].restored_ns == UINT64_MAX)
            function.gap = "a wiped Region's trigger has not come back";
    }
    if (!evidence_add_function(evidence, function) || account->doubt != NULL)
        return;
    uint32_t count;
    struct change_fate *fates cleanup(array_free) =
        change_list_new(&audit->tally, account->question, &count);
    for (struct change_fate *fate = fates; fate < fates + count; fate++) {
        numbers_raise(&fate->made_ns, evidence->began_ns);
        if (fate->failed_ns < evidence->began_ns)
            fate->failed_ns = fate->handled_ns = 0;
        if (fate->arrived_ns != 0)
            numbers_raise(&fate->arrived_ns, fate->made_ns);
        const uint8_t region = index_of(&evidence->scenario->cluster, fate->write.version.origin);
        const struct evidence_change change = {
            .item = fate->item,
            .made_ns = fate->made_ns,
            .arrived_ns = fate->arrived_ns,
            .failed_ns = fate->failed_ns,
            .handled_ns = fate->handled_ns,
            .takers = fate->takers,
            .handlers = fate->handlers,
            .as_new = fate->as_new,
            .region = region,
            .log_index = fate->write.strong_log != 0 ? fate->write.version.seq : 0,
            .partition = fate->partition,
            .removal = fate->removal,
            .discarded = fate->discarded,
            .never = fate->never && !lacked_trigger(audit, fate, region)};
        if (!evidence_add_change(evidence, change))
            return;
    }
}

/* Adds a function of which nothing is known. `name` may be empty. A full list has gaps already. */
static void list_gap(struct evidence *evidence, const char *name, const char *gap)
{
    name = name[0] != 0 ? evidence_text(evidence, "%.*s", (int)strcspn(name, ":"), name) : NULL;
    (void)evidence_add_function(evidence, (struct evidence_function){name, .gap = gap});
}

/* Adds the Region's triggers whose changes nobody has counted. */
static void list_uncounted(struct aws_region *region, struct evidence *evidence)
{
    json_each_member(name, mapping, left_out_all(region))
        list_gap(evidence, json_get_text_or(mapping, "function", ""),
                 evidence_text(evidence, "the template's trigger %s did not run in %s",
                               json_get_text_or(mapping, "id", name), region->name));
    json_each_member(uuid, mapping, aws_all(region, &lambda_mappings))
        if (!mapping_is_counted(region, mapping) &&
            scenario_counts_table(evidence->scenario, json_get_text_or(mapping, "table", "")))
            list_gap(
                evidence,
                invoke_qualified_name(json_get_text_or(mapping_config(mapping), "FunctionArn", "")),
                evidence_text(evidence, "its trigger in %s was not counted", region->name));
}

void lambda_measure(struct cluster *cluster, struct evidence *evidence)
{
    struct lambda *lambda = lambda_find(cluster);
    evidence->lists_functions = evidence->scenario->checks.set >> CHECK_TRIGGERS & 1;
    if (lambda == NULL)
        return;
    struct evidence_triggers sum = {.counted = !lambda->audits_full};
    uint64_t handled = 0;
    list_each_of(const struct audit, audit, &lambda->audits) {
        if (!scenario_counts_table(evidence->scenario, audit->table))
            continue;
        const struct account account =
            account_of(audit, (struct aws_span){evidence->began_ns, .ended = !evidence->unsettled},
                       audit->lambda->wanted_ns);
        if (evidence->lists_functions)
            list_changes(audit, &account, evidence);
        sum.counted &= account.doubt == NULL;
        sum.partial |= why_at_least(&account) != NULL;
        sum.twice += account.counts.twice;
        sum.never += account.counts.never;
        sum.lost += account.counts.lost;
        sum.perhaps_twice += !evidence->unsettled && may_fire_again(audit)
                                 ? account.counts.handled - account.counts.twice +
                                       account.counts.waiting + account.counts.perhaps_lost
                                 : account.counts.perhaps_twice;
        sum.perhaps_lost += perhaps_lost(&account.counts);
        handled += account.counts.handled;
    }
    cluster_each(process, cluster) {
        struct aws_region *region = aws_region_of(process);
        if (region == NULL)
            continue;
        if (evidence->lists_functions)
            list_uncounted(region, evidence);
        sum.left_out |= left_out_find(region) != NULL;
        json_each_member(uuid, mapping, aws_all(region, &lambda_mappings))
            sum.partial |= !mapping_is_counted(region, mapping);
    }
    sum.counted &= handled + sum.never > 0;
    evidence->triggers = sum;
}

static uint64_t counted_ns(const struct lambda *lambda, uint64_t regions)
{
    uint64_t least_ns = uv_hrtime();
    list_each_of(const struct audit, audit, &lambda->audits)
        if (!audit->resting && audit_read_ns(audit, regions) < least_ns)
            least_ns = audit_read_ns(audit, regions);
    return least_ns;
}

/* A replica that refuses to be read is not waited for. */
bool account_is_behind(struct aws_region *region, uint64_t at_ns)
{
    struct lambda *lambda = lambda_find(region->cluster);
    if (lambda == NULL)
        return false;
    lambda->wanted_ns = at_ns;
    list_each_of(const struct audit, audit, &lambda->audits)
        if (!audit->resting && !audit_is_failing(audit) &&
            audit_read_ns(audit, UINT64_C(1) << region->process->id) < at_ns)
            return true;
    return false;
}

void lambda_end_windows(struct cluster *cluster)
{
    struct lambda *lambda = lambda_find(cluster);
    if (lambda == NULL)
        return;
    list_each_of(struct trigger, trigger, &lambda->triggers)
        trigger->rules.window_ms = 0;
}

bool lambda_has_caught_up(struct cluster *cluster, uint64_t since_ns)
{
    struct lambda *lambda = lambda_find(cluster);
    if (lambda == NULL)
        return true;
    list_each_of(const struct trigger, trigger, &lambda->triggers)
        if (trigger->running && trigger->follower.caught_up_ns < since_ns)
            return false;
    return true;
}

bool lambda_has_run(struct cluster *cluster, uint64_t since_ns)
{
    struct lambda *lambda = lambda_find(cluster);
    return lambda != NULL && (lambda->called_ns >= since_ns || !list_empty(&lambda->notices) ||
                              !lambda_has_caught_up(cluster, since_ns));
}

static json_t *describe_audit(const struct audit *audit)
{
    uint64_t now_ns = uv_hrtime();
    const struct account account =
        account_of(audit, (struct aws_span){0}, now_ns > FRESH_NS ? now_ns - FRESH_NS : 0);
    const struct change_counts *counts = &account.counts;
    json_t *changes =
        account.doubt != NULL
            ? NULL
            : json_pack("{s:I, s:I, s:I, s:I, s:I}", "handled", (json_int_t)counts->handled,
                        "twice", (json_int_t)counts->twice, "never", (json_int_t)counts->never,
                        "lost", (json_int_t)counts->lost, "waiting", (json_int_t)counts->waiting);
    json_t *regions = json_array();
    for (const struct audit_replica *at = audit->replicas; at < audit->replicas + CLUSTER_MAX; at++)
        if (at->region != NULL)
            json_array_append_new(regions, json_string(at->region->name));
    return json_pack(
        "{s:s, s:s, s:o, s:o?, s:s?, s:s?, s:I, s:I, s:I, s:I, s:I}", "function", audit->function,
        "table", audit->table, "regions", regions, "changes", changes, "why_unknown", account.doubt,
        "why_at_least", account.doubt == NULL ? why_at_least(&account) : NULL, "discarded_records",
        (json_int_t)audit->discarded, "failed_calls", (json_int_t)audit->failed_calls,
        "perhaps_twice", (json_int_t)counts->perhaps_twice, "perhaps_lost",
        (json_int_t)perhaps_lost(counts), "perhaps_handled", (json_int_t)counts->perhaps_handled);
}

json_t *lambda_describe(struct cluster *cluster, uint64_t regions, bool with_counts)
{
    struct lambda *lambda = lambda_get(cluster);
    json_t *mappings = json_array(), *functions = with_counts ? json_array() : NULL;
    cluster_each(process, cluster)
        if (aws_region_of(process) != NULL && regions >> process->id & 1)
            mapping_status_describe(lambda, aws_region_of(process), mappings);
    list_each_of(const struct audit, audit, &lambda->audits)
        if (with_counts)
            json_array_append_new(functions, describe_audit(audit));
    return json_pack("{s:o, s:o, s:o*, s:O*}", "mappings", mappings, "counts_behind_ms",
                     lambda_age_json(counted_ns(lambda, regions)), "functions", functions,
                     "discarded", with_counts ? lambda->notes : NULL);
}
