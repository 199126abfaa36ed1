/* SPDX-License-Identifier: Apache-2.0 */
/* Writes and reads the lines of events.ndjson that hold the counts of home Regions. */

#include "chaos/report/record/saved.h"

#define OF(type, member) .key = #member, .offset = offsetof(struct type, member)
#define NAME_OF(enumerator, name) name,
static const char *const classes[] = {HOME_CLASS_MAP(NAME_OF) NULL};

static const struct line_field counts_fields[] = {
    {OF(takeover_counts, partial), .type = LINE_REGIONS},
    {0},
};
static const struct line_field tally_fields[] = {
    {OF(takeover_tally, table), .type = LINE_TEXT, .required = true},
    {OF(takeover_tally, class), .type = LINE_NAME, .names = classes, .required = true},
    {OF(takeover_tally, region), .type = LINE_REGION, .required = true},
    {OF(takeover_tally, home), .type = LINE_REGION, .none = SCENARIO_REGION_NONE},
    {OF(takeover_tally, count), .type = LINE_U64, .required = true},
    {OF(takeover_tally, first_ns), .type = LINE_MOMENT},
    {OF(takeover_tally, last_ns), .type = LINE_MOMENT},
    {OF(takeover_tally, down_ns), .type = LINE_MOMENT},
    {0},
};
static const struct line_field outage_fields[] = {
    {OF(takeover_outage, home), .type = LINE_REGION, .required = true},
    {OF(takeover_outage, down_ns), .type = LINE_MOMENT, .required = true},
    {OF(takeover_outage, back_ns), .type = LINE_MOMENT},
    {0},
};
static const struct line_field stray_fields[] = {
    {OF(outcome_stray, at_ns), .type = LINE_MOMENT, .required = true},
    {OF(outcome_stray, text), .type = LINE_TEXT, .required = true},
    {0},
};

void home_lines_write(const struct outcome *outcome, const struct lines *lines,
                      struct saved_sink *sink)
{
    const struct outcome_homes *homes = &outcome->homes;
    if (homes->counted)
        saved_line_write(lines, "home_counts", counts_fields, &homes->counts, sink);
    for (uint32_t i = 0; i < homes->counts.tally_count; i++)
        saved_line_write(lines, "home_tally", tally_fields, &homes->counts.tallies[i], sink);
    for (uint32_t i = 0; i < homes->outage_count; i++)
        saved_line_write(lines, "home_outage", outage_fields, &homes->outages[i], sink);
    for (uint32_t i = 0; i < homes->stray_count; i++)
        saved_line_write(lines, "home_stray", stray_fields, &homes->strays[i], sink);
}

static bool require(bool holds, const char *problem, struct buf *why)
{
    if (!holds)
        buf_append_text(why, problem);
    return holds;
}

bool home_line_read(struct saved_reader *reader, const char *type, json_t *line, struct buf *why)
{
    static const char full[] = "more lines of this type than a run notes";
    struct outcome *outcome = reader->outcome;
    struct takeover_tally tally = {0};
    struct takeover_outage outage = {0};
    struct outcome_stray stray = {0};
    if (!outcome->homes.counted) {
        outcome->homes.counted = true;
        return require(strcmp(type, "home_counts") == 0, "type: expected home_counts first", why) &&
               line_read(&reader->lines, counts_fields, line, &outcome->homes.counts, why);
    }
    if (strcmp(type, "home_tally") == 0)
        return line_read(&reader->lines, tally_fields, line, &tally, why) &&
               require(tally.count <= UINT64_MAX / OUTCOME_TALLIES_MAX, "count: too large", why) &&
               require(outcome_add_tally(outcome, tally), full, why);
    if (strcmp(type, "home_outage") == 0)
        return line_read(&reader->lines, outage_fields, line, &outage, why) &&
               require(outage.back_ns == 0 || outage.back_ns >= outage.down_ns,
                       "back_ns: is before down_ns", why) &&
               require(outcome_add_outage(outcome, outage), full, why);
    return require(strcmp(type, "home_stray") == 0,
                   "type: expected home_tally, home_outage or home_stray", why) &&
           line_read(&reader->lines, stray_fields, line, &stray, why) &&
           require(outcome_add_stray(outcome, stray), full, why);
}
