/* SPDX-License-Identifier: Apache-2.0 */
/* The arithmetic of ranges, and their comparison with thresholds. */

#include "chaos/checker/measure/range.h"

#include "chaos/checker/recovery/rto.h"

static double time_of(uint64_t ns)
{
    return ns >= RTO_UNKNOWN ? INFINITY : (double)ns;
}

struct range range_of_times(uint64_t least_ns, uint64_t most_ns)
{
    return (struct range){time_of(least_ns), time_of(most_ns), .measured = true,
                          .endless = most_ns == RTO_NEVER};
}

void range_add_time(struct range *longest, uint64_t least_ns, uint64_t most_ns)
{
    const struct range time = range_of_times(least_ns, most_ns);
    longest->least = fmax(longest->least, time.least);
    longest->most = longest->measured ? fmax(longest->most, time.most) : time.most;
    longest->endless |= time.endless;
    longest->measured = true;
}

struct range range_sum(struct range a, struct range b)
{
    struct range sum = range_is_exact(a) ? b : a; /* for its reason */
    sum.least = a.least + b.least;
    sum.most = a.most + b.most;
    sum.measured = (a.measured && b.measured) || sum.least > 0;
    return sum;
}

enum threshold_result range_compare(struct range range, const struct scenario_expect *threshold)
{
    /* The result can change only at the threshold's own value, so three values stand for all. */
    double nearest = fmin(fmax(threshold->limit, range.least), range.most);
    bool holds = scenario_expect_holds(threshold, nearest);
    if (!range.measured || scenario_expect_holds(threshold, range.least) != holds ||
        scenario_expect_holds(threshold, range.most) != holds)
        return THRESHOLD_UNKNOWN;
    return holds ? THRESHOLD_HOLDS : THRESHOLD_BROKEN;
}
