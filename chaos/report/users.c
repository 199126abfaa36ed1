/* SPDX-License-Identifier: Apache-2.0 */
/* The lines that follow a report's headline if there is a service: how long its users had errors
 * and why, how long several Regions took writes, and what that cost. */

#include "chaos/judge/measure.h"
#include "chaos/report/facts.h"
#include "chaos/report/lost.h"
#include "chaos/report/report.h"
#include "chaos/report/summary.h"
#include "conflict/base/alloc.h"

static const char manual[] = "Under the policy `manual`, a failed health check moves no user. ";

static struct phrase time_text(uint64_t from_ns, uint64_t to_ns)
{
    return summary_rounded(METRIC_USER_OUTAGE, (double)(to_ns - from_ns));
}

/* ---- Errors ---- */

/* Ends the sentence on a period's length. */
static void say_cause(const struct outcome *outcome, const struct user_period *period,
                      struct buf *to)
{
    const char *region = facts_region(outcome, period->region);
    const struct service_settings *service = &outcome->scenario->service;
    uint64_t notice_ns = service->threshold * service->interval_ns;
    if (period->reaction != USER_GOOD) {
        buf_printf(to, ": %s%s until ",
                   outcome->users.doubt == USER_DOUBT_EARLIER ? "at least " : "",
                   time_text(period->span.from_ns, period->reaction_ns).text);
        buf_printf(to,
                   period->reaction == USER_OFF ? "%s was switched off"
                                                : "the health check of %s failed",
                   region);
        buf_printf(to, ", and %s %s", time_text(period->reaction_ns, period->span.to_ns).text,
                   period->moved ? "until the last user had moved" : "after that");
    }
    buf_append_text(to, ". ");
    if (__builtin_popcountll(period->regions) > 1 || period->reaction == USER_GOOD) {
        buf_append_text(to, "These errors were in ");
        facts_regions(outcome, period->regions, to);
        buf_append_text(to, ". ");
    }
    if (period->nowhere)
        buf_append_text(to, "For a time, no Region was both healthy and switched on. ");
    if (period->given_up && !period->nowhere)
        buf_printf(to, "%s was off or unhealthy already, but not all users had left it. ", region);
    else if (period->reaction != USER_GOOD)
        return;
    else if (service->policy == SERVICE_MANUAL) /* that doubt names the policy itself */
        buf_append_text(to, outcome->users.doubt == USER_DOUBT_UNENDED ? "" : manual);
    else if (period->stayed_healthy && period->span.to_ns - period->span.from_ns < notice_ns)
        buf_printf(to, "Health checks can miss errors that last less than %s. ",
                   time_text(0, notice_ns).text);
    else if (period->stayed_healthy)
        buf_printf(to, "The switch took %s for healthy all that time. ", region);
}

static void say_outage(const struct outcome *outcome, struct buf *to)
{
    const struct user_figures *users = &outcome->users;
    const struct user_span longest = users->longest.span;
    const char *doubt = measure_user_doubt(outcome), *least = doubt != NULL ? "at least " : "";
    const struct phrase all = time_text(users->outage.from_ns, users->outage.to_ns);
    if (users->bad == 0) {
        buf_printf(to,
                   doubt != NULL ? "The users' outage is not known: %s. " : "Users had no errors. ",
                   doubt);
        return;
    }
    if (users->period_count == 1)
        buf_printf(to, "Users had errors for %s%s", least, all.text);
    else
        buf_printf(to, "Users had errors in %u periods within %s%s. The longest lasted %s%s",
                   users->period_count, least, all.text, least,
                   time_text(longest.from_ns, longest.to_ns).text);
    say_cause(outcome, &users->longest, to);
    if (doubt != NULL)
        buf_printf(to, "The whole time is not known: %s. ", doubt);
}

static void say_requests(const struct user_figures *users, struct buf *to)
{
    static const char *const remarks[USER_KIND_COUNT] = {
        [USER_REFUSED] = "Refused by the switch, which had too many connections",
        [USER_LEFT] = "Not counted, because the user left within 1 s as the load ended",
        [USER_WAITING] = "Still waiting",
        [USER_UPGRADED] = "Upgraded to a WebSocket or the like, whose messages are not judged"};
    if (users->good + users->bad > 0)
        buf_printf(to, "%s of their %s got a 5xx or no answer. ", text_count(users->bad).text,
                   text_counted(users->good + users->bad, "request").text);
    if (users->slowest_ns >= USER_PATIENCE_NS)
        buf_printf(to, "The longest wait for a good answer was %s. ",
                   time_text(0, users->slowest_ns).text);
    for (enum user_kind kind = 0; kind < USER_KIND_COUNT; kind++)
        if (remarks[kind] != NULL && users->counts[kind] > 0)
            buf_printf(to, "%s: %s. ", remarks[kind],
                       text_counted(users->counts[kind], "request").text);
}

/* ---- Writes ---- */

/* The missing writes are in the order of their answers. */
static void say_overwritten(const struct outcome *outcome, struct buf *to)
{
    const struct user_figures *users = &outcome->users;
    const struct facts_range all = facts_figure(outcome, METRIC_LOST_UPDATES, SCENARIO_REGION_ALL);
    uint32_t within = 0, others = 0, next = 0;
    bool pending = false;
    for (uint32_t i = 0; i < outcome->missing.count; i++) {
        const struct missing_write *write = &outcome->missing.at[i];
        uint64_t at_ns = outcome->history.ops[write->op].return_ns;
        if (!lost_is_in(write, LOST_OVERWRITTEN))
            continue;
        while (next < users->overlap_count && users->overlaps[next].to_ns < at_ns)
            next++;
        ++*(next < users->overlap_count && users->overlaps[next].from_ns <= at_ns ? &within
                                                                                  : &others);
        pending |= lost_is_in(write, LOST_PENDING);
    }
    uint32_t count = users->overlap_count > 0 ? within : others;
    if (within + others == 0) {
        buf_append_text(to, all.most == 0 && users->overlap_count > 0
                                ? "No acknowledged write was overwritten. "
                                : "");
        return;
    }
    buf_printf(to, "%s%s %s%s%s overwritten", all.least == all.most ? "" : "At least ",
               text_counted(count, "acknowledged write").text,
               users->overlap_count > 0 ? "of that time " : "", count == 1 ? "was" : "were",
               pending ? " or will be" : "");
    if (users->overlap_count > 0 && others > 0)
        buf_printf(to, ", and %s from before or after it", text_count(others).text);
    buf_append_text(to, users->overlap_count > 0 ? ". " : " all the same. ");
}

static void say_overlap(const struct outcome *outcome, struct buf *to)
{
    const struct facts_range time = facts_figure(outcome, METRIC_BOTH_WROTE, SCENARIO_REGION_ALL);
    const struct user_figures *users = &outcome->users;
    if (time.most == 0) {
        buf_append_text(to, "No table took writes in two Regions at once. ");
    } else if (time.least > 0) {
        bool two = __builtin_popcountll(users->overlap_regions) == 2;
        buf_append_text(to, two ? "Both " : "Two or more of ");
        facts_regions(outcome, users->overlap_regions, to);
        buf_printf(to, " took writes for %s%s. ",
                   facts_range_in(summary_rounded, METRIC_BOTH_WROTE, time).text,
                   users->overlap_count > 1 ? " in all" : "");
    } else {
        return;
    }
    say_overwritten(outcome, to);
}

/* ---- Health checks and routing controls ---- */

/* What came of the Region's last change to `kind`, which is USER_OFF or USER_UNHEALTHY. NULL: there
 * was none. Its rows up to the first on routing only hold its state at the log's start. */
static const char *effect_of(const struct outcome *outcome, uint8_t region, enum user_kind kind)
{
    const struct service_settings *service = &outcome->scenario->service;
    const bool by_health = service->policy != SERVICE_MANUAL;
    unsigned sick = 0, off = 0;
    bool begun = false, routed = false, leaving = false, used = false, left = false;
    static const char unused[] = "It had no users, so nobody moved. ";
    const char *effect = NULL;
    user_log_each(row, &outcome->user_log) {
        user_row_track(row, USER_UNHEALTHY, &sick);
        user_row_track(row, USER_OFF, &off);
        bool own = row->region == region;
        used |= own && user_is_request(row->kind);
        if (own && (row->kind == USER_ROUTED || row->kind == USER_DRAINED)) {
            begun = true;
            routed = row->kind == USER_ROUTED;
            left |= !routed;
            used &= !routed || leaving;
        }
        leaving &= !own || row->kind != kind - 1; /* it is on or healthy again */
        if (own && row->kind == kind && begun && row->to_ns >= outcome->began_ns) {
            leaving = routed && (by_health || kind == USER_OFF);
            left = false;
            effect = routed ? manual : unused;
        }
        if (!leaving)
            continue;
        if (!used)
            effect = unused;
        else if (left)
            effect = routed ? "Its users moved, and came back. " : "Its users moved. ";
        else if ((service->regions & ~off & ~(by_health ? sick : 0)) == 0)
            effect = "No other Region was both healthy and switched on. ";
        else
            effect = "Not all its users were seen to leave. ";
    }
    return effect;
}

/* Leaves out what say_cause has told. */
static void say_routing(const struct outcome *outcome, uint8_t region, struct buf *to)
{
    const struct user_period *period = &outcome->users.longest;
    const bool told = outcome->users.bad > 0 && period->region == region;
    const char *name = facts_region(outcome, region), *off = effect_of(outcome, region, USER_OFF),
               *sick = effect_of(outcome, region, USER_UNHEALTHY);
    uint32_t failed = 0;
    user_log_each(row, &outcome->user_log)
        failed += row->region == region && row->kind == USER_CHECK_FAILED;
    if (failed > 0 && (!told || period->stayed_healthy))
        buf_printf(to, "%s of %s failed. %s", text_counted(failed, "health check").text, name,
                   sick != NULL ? sick : "That did not change its health. ");
    if (off != NULL && (!told || period->reaction != USER_OFF))
        buf_printf(to, "%s was switched off. %s", name, off);
}

/* ---- The lines ---- */

static void say_copy(const struct outcome *outcome, uint8_t region, struct buf *to)
{
    const struct user_green *green = &outcome->users.green[region];
    const char *name = facts_region(outcome, region);
    uint64_t percent = green->bad == 0 ? 0 : 100 * green->bad / green->requests;
    if (percent > 0)
        buf_printf(to,
                   "The health check of %s stayed green for %s while %u %% of its requests to "
                   "DynamoDB failed. ",
                   name, time_text(green->span.from_ns, green->span.to_ns).text, (unsigned)percent);
    const struct user_row *crash = NULL;
    user_log_each(row, &outcome->user_log)
        crash = row->kind == USER_CRASHED && row->region == region ? row : crash;
    if (crash != NULL)
        buf_printf(to, "The service in %s ended by itself or failed to start, last at %s. ", name,
                   summary_moment(outcome, crash->to_ns).text);
}

static void end_line(struct buf *to)
{
    if (to->len > 0 && to->at[to->len - 1] == ' ')
        to->at[to->len - 1] = '\n';
}

void report_users(const struct outcome *outcome, struct buf *to)
{
    if (!outcome_has_service(outcome))
        return;
    say_outage(outcome, to);
    say_requests(&outcome->users, to);
    end_line(to);
    say_overlap(outcome, to);
    if (outcome->users.move_unseen)
        buf_printf(to, "The whole cost of moving is not known: %s. ", outcome->users.move_unseen);
    end_line(to);
    for (uint8_t i = 0; i < outcome->scenario->cluster.data_count; i++) {
        say_routing(outcome, i, to);
        say_copy(outcome, i, to);
        end_line(to);
    }
}

json_t *report_users_json(const struct outcome *outcome)
{
    struct buf text cleanup(buf_deinit) = {0};
    if (!outcome_has_service(outcome))
        return NULL;
    json_t *lines = json_array();
    report_users(outcome, &text);
    for (const char *at = buf_text(&text); *at != 0; at = strchr(at, '\n') + 1)
        json_array_append_new(lines, json_stringn(at, strcspn(at, "\n")));
    return json_pack("{s:o, s:I, s:I}", "summary", lines, "good", (json_int_t)outcome->users.good,
                     "bad", (json_int_t)outcome->users.bad);
}
