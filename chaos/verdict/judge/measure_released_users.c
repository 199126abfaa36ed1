/* SPDX-License-Identifier: Apache-2.0 */
/* Measures a service's users in the runs of releases up to 0.6.0, which keep their figures in a
 * recheck. Those runs saved no operations, and only the switch's log in bins. So this file has
 * their rules for periods of errors, and no other run uses it. Do not change these rules. */

#include "chaos/verdict/history/items.h"
#include "chaos/verdict/judge/measure.h"

#define CALM_NS UINT64_C(1000000000) /* so long without an error ends a period */
#define STRUCK_CALM_NS (5 * CALM_NS)

/* ---- Periods of errors ---- */

/* A bad request begins a new period after a calm, if its Region has served meanwhile, or another
 * one has served all its users. So the last stragglers belong to the period of the others. */
static void find_periods(const struct outcome *outcome, struct user_figures *users)
{
    const struct user_log *log = &outcome->user_log;
    uint64_t good_ns[SCENARIO_REGIONS_MAX] = {0}, anywhere_ns = 0;
    uint64_t stayed = 0; /* Regions that have had users since their last error */
    struct user_period period = {0};
    user_log_each(row, log) {
        if (user_is_good(row->kind)) {
            numbers_raise(&good_ns[row->region], row->last_ns);
            numbers_raise(&anywhere_ns, row->last_ns);
        } else if (row->kind == USER_ROUTED) {
            good_ns[row->region] = anywhere_ns;
            stayed &= ~(UINT64_C(1) << row->region);
        }
        if (!user_is_bad(row->kind))
            continue;
        bool served =
            good_ns[row->region] > period.span.to_ns || !(period.regions >> row->region & 1);
        /* Under one fault, rare orders may all fail while browsing works. */
        bool lasts = stayed >> row->region & 1 &&
                     measure_is_faulty(outcome, row->region, period.span.to_ns, row->from_ns);
        uint64_t calm_ns = lasts ? STRUCK_CALM_NS : CALM_NS;
        stayed |= UINT64_C(1) << row->region;
        if (users->period_count == 0 || (served && row->from_ns > period.span.to_ns + calm_ns)) {
            users->period_count++;
            period = (struct user_period){.region = row->region};
        }
        period.regions |= UINT64_C(1) << row->region;
        user_span_extend(&period.span, row);
        user_span_extend(&users->outage, row);
        if (user_span_ns(period.span) >= user_span_ns(users->longest.span))
            users->longest = period;
    }
}

/* ---- Doubts ---- */

/* For how long the Region must serve after its last error, before the errors count as ended. One
 * answer is enough if a fault or a downtime ended with them. Otherwise the service may fail only
 * some requests, so the calm must outlast those between its errors under the same faults. */
static uint64_t calm_needed(const struct outcome *outcome, uint8_t region, uint64_t bad_ns,
                            uint64_t good_ns)
{
    uint64_t changed_ns = 0, error_ns = 0, calm_ns = CALM_NS;
    bool explained = false;
    for (uint32_t i = 0; i < outcome->evidence->fault_count; i++) {
        const struct evidence_fault *fault = &outcome->evidence->faults[i];
        numbers_raise(&changed_ns, fault->from_ns <= bad_ns ? fault->from_ns : 0);
        numbers_raise(&changed_ns, fault->to_ns <= bad_ns ? fault->to_ns : 0);
        explained |= measure_may_hurt(fault) && fault->regions >> region & 1 &&
                     fault->from_ns <= bad_ns + USER_QUICK_NS &&
                     fault->to_ns + USER_QUICK_NS >= bad_ns;
    }
    user_log_each(row, &outcome->user_log) {
        if (row->region != region || row->to_ns < changed_ns)
            continue;
        explained |= row->kind == USER_UP && row->to_ns >= bad_ns;
        if (user_is_bad(row->kind) && error_ns != 0 && row->from_ns > error_ns)
            numbers_raise(&calm_ns, 2 * (row->from_ns - error_ns));
        if (user_is_bad(row->kind) || row->kind == USER_ROUTED)
            error_ns = row->kind == USER_ROUTED ? 0 : row->to_ns;
    }
    if (!explained)
        return calm_ns;
    return measure_is_faulty(outcome, region, good_ns, good_ns) ? CALM_NS : 1;
}

static bool has_recovered(const struct outcome *outcome, uint8_t region)
{
    uint64_t bad_ns = 0, good_ns = 0, elsewhere_ns = 0, drained_ns = 0, routed_ns = 0;
    user_log_each(row, &outcome->user_log) {
        if (user_is_good(row->kind))
            numbers_raise(row->region == region ? &good_ns : &elsewhere_ns, row->last_ns);
        else if (row->region == region && user_is_bad(row->kind))
            numbers_raise(&bad_ns, row->last_ns);
        else if (row->region == region && row->kind == USER_DRAINED)
            drained_ns = row->to_ns;
        else if (row->region == region && row->kind == USER_ROUTED)
            routed_ns = row->to_ns;
    }
    bool left = drained_ns > bad_ns || drained_ns > routed_ns || routed_ns > bad_ns;
    return bad_ns == 0 || good_ns >= bad_ns + calm_needed(outcome, region, bad_ns, good_ns) ||
           (left && elsewhere_ns > bad_ns && elsewhere_ns > drained_ns);
}

/* Whether the load paused between a Region's error and its next good answer, or its last user's
 * move. Steady users might have had errors for all of that pause. Reads the log backwards. */
static bool paused_in_errors(const struct outcome *outcome, uint8_t region)
{
    uint64_t next_ns = UINT64_MAX, end_ns = 0, pause_ns = 0;
    for (uint32_t i = outcome->user_log.count; i-- > 0;) {
        const struct user_row *row = &outcome->user_log.rows[i];
        if (user_is_request(row->kind)) {
            if (next_ns > row->to_ns + CALM_NS && end_ns > row->to_ns + CALM_NS)
                pause_ns = row->to_ns;
            next_ns = row->from_ns < next_ns ? row->from_ns : next_ns;
        }
        if (row->region != region)
            continue;
        if (user_is_bad(row->kind)) {
            if (pause_ns != 0)
                return true;
            end_ns = 0;
        } else if (user_is_good(row->kind) || row->kind == USER_DRAINED) {
            end_ns = row->to_ns;
            /* Under a fault that fails only some requests, the last few may be good by luck. */
            if (row->kind == USER_DRAINED || end_ns + CALM_NS <= pause_ns ||
                !measure_is_faulty(outcome, region, end_ns, end_ns))
                pause_ns = 0;
        }
    }
    return false;
}

/* Users who come late to a fault that stops their Region miss a part of the failover, so they must
 * meet its first second. Any other fault they must meet at some time. Not so if it only prepared a
 * running cluster, and was over before the first user came. */
static bool is_untried(const struct outcome *outcome, const struct evidence_fault *fault)
{
    bool stops = (measure_stops_region(fault) || fault->verb == VERB_API_ERROR) &&
                 fault->from_ns >= outcome->evidence->began_ns;
    uint64_t end_ns = fault->to_ns != 0 ? fault->to_ns : UINT64_MAX, routed = 0;
    bool had_users = !outcome->evidence->unscripted || fault->to_ns == 0;
    if (!measure_may_hurt(fault) || scenario_verb_has(fault->verb, VERB_ENDS_OTHERS) ||
        end_ns - fault->from_ns <= USER_QUICK_NS)
        return false;
    user_log_each(row, &outcome->user_log) {
        if (row->to_ns < fault->from_ns) {
            routed |= (uint64_t)(row->kind == USER_ROUTED) << row->region;
            routed &= ~((uint64_t)(row->kind == USER_DRAINED) << row->region);
            had_users |= user_is_request(row->kind);
        } else if (user_is_request(row->kind) && row->from_ns <= end_ns) {
            had_users = true;
            if (!stops || (routed & fault->regions) == 0 ||
                row->from_ns <= fault->from_ns + CALM_NS)
                return false;
        }
    }
    return had_users;
}

static enum user_doubt find_doubt(struct outcome *outcome)
{
    const struct evidence *evidence = outcome->evidence;
    struct user_figures *users = &outcome->users;
    if (outcome->user_log.forgotten_ns != 0 ||
        (users->bad > 0 && outcome->user_log.bad_before_ns + CALM_NS > users->outage.from_ns))
        return USER_DOUBT_EARLIER;
    if (users->counts[USER_WAITING] > 0)
        return USER_DOUBT_WAITING;
    for (users->doubted = 0; users->doubted < evidence->fault_count; users->doubted++)
        if (is_untried(outcome, &evidence->faults[users->doubted]))
            return USER_DOUBT_UNTRIED;
    for (users->doubted = 0; users->doubted < SCENARIO_REGIONS_MAX; users->doubted++) {
        if (!has_recovered(outcome, (uint8_t)users->doubted))
            return USER_DOUBT_UNENDED;
        if (paused_in_errors(outcome, (uint8_t)users->doubted))
            return USER_DOUBT_PAUSED;
    }
    return USER_SURE;
}

enum user_doubt measure_user_doubt(const struct outcome *outcome)
{
    const struct user_figures *users = &outcome->users;
    bool waited = users->counts[USER_WAITING] + users->counts[USER_LEFT] > 0;
    return users->good + users->bad == 0 && (!waited || users->doubt == USER_SURE)
               ? USER_DOUBT_NO_ANSWER
               : users->doubt;
}

/* ---- The figures ---- */

void measure_released_users(struct outcome *outcome)
{
    find_periods(outcome, &outcome->users);
    outcome->users.doubt = find_doubt(outcome);
}

/* Also the failover time of a service: the longest period of errors, or wait for an answer. */
struct range measure_released_outage(const struct outcome *outcome,
                                     const struct scenario_expect *expect)
{
    const struct user_figures *users = &outcome->users;
    bool sure = measure_user_doubt(outcome) == USER_SURE,
         of_wait = expect->metric == METRIC_FAILOVER;
    uint64_t ns = user_span_ns(of_wait ? users->longest.span : users->outage);
    numbers_raise(&ns, of_wait ? users->slowest_ns : 0);
    numbers_raise(&ns, of_wait ? users->waiting_ns : 0);
    if (!sure && users->bad == 0 && ns < USER_PATIENCE_NS)
        return range_unknown(RANGE_USERS);
    double hidden_ns = users->hidden.open ? INFINITY : (double)user_span_ns(users->hidden.span);
    if (sure && of_wait && hidden_ns > (double)ns)
        return range_between((double)ns, hidden_ns, RANGE_ERRORS_HIDDEN);
    return range_between((double)ns, sure ? (double)ns : INFINITY, RANGE_USERS);
}

struct range measure_released_errors(const struct outcome *outcome)
{
    const struct user_figures *users = &outcome->users;
    if (users->good + users->bad == 0 ||
        (users->doubt != USER_SURE && users->doubt != USER_DOUBT_UNENDED))
        return range_unknown(RANGE_USERS);
    return range_exact((double)users->bad / (double)(users->good + users->bad));
}
