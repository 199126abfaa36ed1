/* SPDX-License-Identifier: Apache-2.0 */
/* A program that wrote nothing has shown nothing, so its run is unknown and not a pass. But reads
 * are enough if the operations show what they did for users. */

#include "chaos/checker/judge.h"
#include "chaos/checker/measure/measure.h"

void judge_journal(const struct outcome *outcome, struct verdict *ret)
{
    const struct evidence *evidence = outcome->evidence;
    const struct journal_tally *tally = &evidence->tally;
    verdict_init(ret);
    if (evidence->has_journal && !tally->has_gap) {
        verdict_figure(ret, "requests", tally->requests);
        verdict_figure(ret, "good_requests", tally->good);
        verdict_figure(ret, "writes", tally->promised);
    }
    if (!evidence->has_journal || tally->has_gap)
        verdict_worsen(ret, VERDICT_UNKNOWN, "not all requests of the program are known");
    else if (measure_saw_no_write(outcome))
        verdict_worsen(ret, VERDICT_UNKNOWN, "Tidemark recorded no successful write");
    verdict_conclude(ret, &outcome->history);
}
