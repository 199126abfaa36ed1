/* SPDX-License-Identifier: Apache-2.0 */

#include "region/api/request/insights.h"

#include <inttypes.h>

#include "conflict/base/alloc.h"
#include "conflict/base/hex.h"
#include "region/api/shape/shape_parts.h"
#include "region/item/item_json.h"
#include "region/op/op_insights.h"

/* ---- Members ---- */

static const char *const actions[] = {"DISABLE", "ENABLE", NULL};
static const char *const modes[] = {"ACCESSED_AND_THROTTLED_KEYS", "THROTTLED_KEYS", NULL};

static const struct shape action = {.kind = SHAPE_STRING, .values = actions};
static const struct shape mode = {.kind = SHAPE_STRING, .values = modes};
static const struct shape page_size = {
    .kind = SHAPE_INTEGER, .max_given = true, .max = INSIGHTS_PAGE_MAX};

static const struct shape_member update_members[] = {{"TableName", &table_name, true},
                                                     {"IndexName", &plain_name, false},
                                                     {"ContributorInsightsAction", &action, true},
                                                     {"ContributorInsightsMode", &mode, false},
                                                     {0}};
static const struct shape_member describe_members[] = {
    {"TableName", &table_name, true}, {"IndexName", &plain_name, false}, {0}};
static const struct shape_member list_members[] = {{"TableName", &table_name, false},
                                                   {"NextToken", &string, false},
                                                   {"MaxResults", &page_size, false},
                                                   {0}};

const struct shape shape_update_insights = {.kind = SHAPE_STRUCT,
                                            .class_name = "UpdateContributorInsightsInput",
                                            .members = update_members};
const struct shape shape_describe_insights = {.kind = SHAPE_STRUCT,
                                              .class_name = "DescribeContributorInsightsInput",
                                              .members = describe_members};
const struct shape shape_list_insights = {
    .kind = SHAPE_STRUCT, .class_name = "ListContributorInsightsInput", .members = list_members};

const char *insight_mode_name(enum insight_mode of)
{
    return of == INSIGHT_OFF ? NULL : modes[of - INSIGHT_ALL_KEYS];
}

/* ---- Requests ---- */

static struct op_insights *begin(struct request *request)
{
    return request->op->control->insights = arena_new(request->arena, struct op_insights);
}

bool parse_describe_insights(struct request *request)
{
    begin(request)->index = bytes_copy(request->arena, request_text(request, "IndexName"));
    return request_read_table(request);
}

bool parse_update_insights(struct request *request)
{
    if (!parse_describe_insights(request))
        return false;
    if (request_is(request, "ContributorInsightsAction", "ENABLE"))
        request->op->control->insights->mode =
            request_is(request, "ContributorInsightsMode", "THROTTLED_KEYS")
                ? INSIGHT_THROTTLED_KEYS
                : INSIGHT_ALL_KEYS;
    return true;
}

/* A token is TABLE/INDEX of the last summary before, in hexadecimal. */
static bool read_token(struct arena *arena, struct bytes token, struct op_insights *to)
{
    size_t len = token.len / 2;
    if (len > TABLE_NAME_MAX + 1 + INDEX_NAME_MAX)
        return false;
    uint8_t *names = arena_alloc(arena, len);
    const uint8_t *slash = hex_decode(token, names) ? memchr(names, '/', len) : NULL;
    if (!slash)
        return false;
    to->after_table = bytes_make(names, (size_t)(slash - names));
    to->after_index = bytes_make(slash + 1, len - to->after_table.len - 1);
    return true;
}

bool parse_list_insights(struct request *request)
{
    struct op_insights *insights = begin(request);
    struct bytes token = request_text(request, "NextToken");
    json_int_t limit = json_integer_value(json_member(request->body, "MaxResults"));
    insights->limit = limit > 0 ? (uint32_t)limit : INSIGHTS_PAGE_MAX;
    if (token.len > 0 && !read_token(request->arena, token, insights))
        return request_refuse(request, "Invalid NextToken");
    return !json_member(request->body, "TableName") || request_read_table(request);
}

/* ---- Answers ---- */

static void write_summary(struct answer *answer, const struct op_insight *insight)
{
    bool on = insight->mode != INSIGHT_OFF;
    json_write_string(answer_member(answer, "TableName"), insight->table);
    if (insight->index.len > 0)
        json_write_string(answer_member(answer, "IndexName"), insight->index);
    buf_printf(answer_member(answer, "ContributorInsightsStatus"), "\"%s%s\"",
               on ? "ENABL" : "DISABL", insight->changing ? "ING" : "ED");
    if (on)
        buf_printf(answer_member(answer, "ContributorInsightsMode"), "\"%s\"",
                   insight_mode_name(insight->mode));
}

void respond_insights_set(struct answer *answer, const struct op *op)
{
    write_summary(answer, op->control->insights->found);
}

void respond_insights(struct answer *answer, const struct op *op)
{
    const struct op_insight *insight = op->control->insights->found;
    write_summary(answer, insight);
    if (insight->updated_ms > 0)
        buf_printf(answer_member(answer, "LastUpdateDateTime"), "%" PRIu64 ".%03u",
                   insight->updated_ms / 1000, (unsigned)(insight->updated_ms % 1000));
    if (insight->rule_count == 0)
        return;
    struct buf *to = answer_member(answer, "ContributorInsightsRuleList");
    for (uint32_t i = 0; i < insight->rule_count; i++) {
        buf_append_u8(to, i == 0 ? '[' : ',');
        json_write_string(to, insight->rules[i]);
    }
    buf_append_u8(to, ']');
}

void respond_insights_list(struct answer *answer, const struct op *op)
{
    const struct op_insights *insights = op->control->insights;
    struct buf *to = answer_member(answer, "ContributorInsightsSummaries");
    buf_append_u8(to, '[');
    for (uint32_t i = 0; i < insights->found_count; i++) {
        buf_append_text(to, i == 0 ? "{" : ",{");
        write_summary(&(struct answer){.to = to}, &insights->found[i]);
        buf_append_u8(to, '}');
    }
    buf_append_u8(to, ']');
    if (!insights->more)
        return;
    const struct op_insight *last = &insights->found[insights->found_count - 1];
    buf_append_u8(answer_member(answer, "NextToken"), '"');
    hex_encode(last->table, to);
    hex_encode(bytes_literal("/"), to);
    hex_encode(last->index, to);
    buf_append_u8(to, '"');
}
