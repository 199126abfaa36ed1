/* SPDX-License-Identifier: Apache-2.0 */
/* The verdicts of `tidemark access check` against a Region. A row passes exactly if the Region
 * serves the request that the row describes. TIDEMARK_ACCESS_ROWS sets the number of drawn rows. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/tables/access/survey.h"
#include "chaos/tables/access/verdict.h"
#include "conflict/base/rng.h"
#include "region/cloudwatch/key_report.h"
#include "region/monitor/sighting.h"
#include "tests/lib/monitored.h"

#define ALL "'Projection':{'ProjectionType':'ALL'}"
#define VECTORS                                                                                    \
    "'VectorAttribute':{'AttributeName':'v'},'Dimensions':1,'DistanceFunction':'COSINE',"
#define ELEMENT(name, type) "{'AttributeName':'" name "','SearchSchemaElementType':'" type "'}"

/* Each letter of `keys` is an attribute of the key or the SearchSchema. Only n is a number. */
static const struct place {
    const char *index, *keys;
    bool vector;
} places[] = {{"", "ps", false},    {"local", "pn", false}, {"wide", "absn", false},
              {"flat", "a", false}, {"near", "abn", true},  {"any", "", true},
              {"gone", "ps", false}};

static json_t *create_table(struct fixture *f)
{
    monitored_init(f, 1);
    /* clang-format off */
    expect_part(f, "CreateTable", ask(f, 0, "CreateTable",
        "{'TableName':'tbl','BillingMode':'PAY_PER_REQUEST',"
        "'KeySchema':[" KEY("p", "HASH") "," KEY("s", "RANGE") "],"
        "'AttributeDefinitions':[" STRING("p") "," STRING("s") "," STRING("a") "," STRING("b")
        ",{'AttributeName':'n','AttributeType':'N'}],"
        "'LocalSecondaryIndexes':[{'IndexName':'local'," ALL ",'KeySchema':["
        KEY("p", "HASH") "," KEY("n", "RANGE") "]}],"
        "'GlobalSecondaryIndexes':[{'IndexName':'flat'," ALL ",'KeySchema':[" KEY("a", "HASH") "]},"
        "{'IndexName':'wide'," ALL ",'KeySchema':[" KEY("a", "HASH") "," KEY("b", "HASH") ","
        KEY("s", "RANGE") "," KEY("n", "RANGE") "]}],"
        "'VectorIndexes':[{'IndexName':'any'," VECTORS ALL "},"
        "{'IndexName':'near'," VECTORS ALL ",'SearchSchema':[" ELEMENT("a", "HASH") ","
        ELEMENT("b", "INLINE_FILTER") "," ELEMENT("n", "INLINE_FILTER") "]}]}"),
        "TableDescription");
    /* clang-format on */
    fixture_advance(f, 100);
    return key_report_schema("tbl", monitored_find(f->nodes[0].core, bytes_literal("tbl"))->schema,
                             false);
}

static json_t *check_text(struct bytes text, const json_t *targets)
{
    struct access_patterns patterns cleanup(patterns_deinit) = {0};
    struct buf error cleanup(buf_deinit) = {0};
    assert_true(patterns_read("f", text, &patterns, &error));
    return verdict_of_patterns(&patterns, targets);
}

/* In a form, @ stands for the attribute and $ for a value of its type. */
static void draw_term(struct rng *rng, char name, struct buf *to)
{
    /* clang-format off */
    static const char *const forms[] = {
        "@=$", "$ = @", "@ < $", "@ >= $", "$ > @", "@ BETWEEN $ AND $", "begins_with(@, $)",
        "@ <> $", "@ IN ($, $)", "contains(@, $)", "attribute_exists(@)", "NOT @ = $",
        "size(@) > :n", "attribute_type(@, :t)", "(@ = $ OR @ = $)", "NOT (@ = $ AND n = :n)",
        "(@ = $ AND n > :n)"};
    /* clang-format on */
    const char *form = rng_one_in(rng, 2) ? "@ = $" : forms[rng_below(rng, array_len(forms))];
    for (; *form != 0; form++) {
        if (*form == '$')
            buf_append_text(to, name == 'n' ? ":n" : ":s");
        else
            buf_append_u8(to, (uint8_t)(*form == '@' ? name : *form));
    }
}

/* Mostly the keys of the place, with one left out or another attribute added now and then. */
static void draw_condition(struct rng *rng, const struct place *place, struct buf *to)
{
    static const char others[] = "psabnxP";
    size_t count = strlen(place->keys);
    for (size_t i = 0; i <= count; i++) {
        if (i < count ? rng_one_in(rng, i == 0 ? 12 : 4) : !rng_one_in(rng, 4))
            continue;
        if (to->len > 0)
            buf_append_text(to, rng_one_in(rng, 12) ? " OR " : " AND ");
        draw_term(rng, i < count ? place->keys[i] : others[rng_below(rng, strlen(others))], to);
    }
    buf_append_u8(to, 0);
}

static const char *send(struct fixture *f, bool search, const char *index, const char *condition)
{
    static const char *const values[][3] = {{":s", "S", "x"}, {":n", "N", "1"}, {":t", "S", "S"}};
    struct buf body cleanup(buf_deinit) = {0};
    const char *before = ",'ExpressionAttributeValues':{";
    buf_printf(&body, "{'TableName':'tbl'%s", search ? ",'TopK':1,'SearchVector':[{'N':'1'}]" : "");
    if (*index != 0)
        buf_printf(&body, ",'IndexName':'%s'", index);
    if (*condition != 0)
        buf_printf(&body, ",'%sConditionExpression':'%s'", search ? "Search" : "Key", condition);
    for (size_t i = 0; i < array_len(values); i++) {
        if (!strstr(condition, values[i][0]))
            continue;
        buf_printf(&body, "%s'%s':{'%s':'%s'}", before, values[i][0], values[i][1], values[i][2]);
        before = ",";
    }
    buf_append_text(&body, strchr(condition, ':') ? "}}" : "}");
    buf_append_u8(&body, 0);
    return ask(f, 0, search ? "SearchVectors" : "Query", (const char *)body.at);
}

/* Returns whether the Region has served the row. */
static bool compare_row(struct fixture *f, const json_t *targets, uint64_t seed)
{
    struct buf condition cleanup(buf_deinit) = {0};
    struct rng rng;
    rng_init(&rng, seed);
    const struct place *place = &places[rng_below(&rng, array_len(places))];
    bool search = place->vector != rng_one_in(&rng, 10);
    if (search && *place->index == 0) /* such a row may use any vector index */
        return false;
    draw_condition(&rng, place, &condition);
    const char *answer = send(f, search, place->index, (const char *)condition.at);
    const char *row =
        quoted(f, "|Pattern|Served by|Table|Index|Key condition|\n|-|-|-|-|-|\n|a|%s|tbl|%s|%s|",
               search ? "SearchVectors" : "Query", place->index, (const char *)condition.at);
    json_t *verdict cleanup(json_release) = check_text(bytes_text(row), targets);
    bool served = !strstr(answer, "__type");
    if (json_typeof(json_object_get(verdict, "passes")) != (served ? JSON_TRUE : JSON_FALSE))
        fail_msg("seed %d: %s\n%s\n%s", (int)seed, row, json_dumps(verdict, 0), answer);
    return served;
}

static void test_a_row_passes_if_a_region_serves_it(void **state)
{
    (void)state;
    const char *asked = getenv("TIDEMARK_ACCESS_ROWS");
    uint64_t rows = asked ? strtoull(asked, NULL, 10) : 1500, served = 0;
    struct fixture f;
    json_t *targets cleanup(json_release) = create_table(&f);
    for (uint64_t seed = 1; seed <= rows; seed++)
        served += compare_row(&f, targets, seed);
    assert_in_range(served, rows / 5, rows * 4 / 5);
    monitored_deinit(&f);
}

static void test_watched_searches_pass(void **state)
{
    (void)state;
    struct fixture f;
    struct buf text cleanup(buf_deinit) = {0};
    json_t *targets cleanup(json_release) = create_table(&f);
    struct survey *survey = survey_new();
    monitor_set_watch(f.nodes[0].monitor, 1, 0);
    send(&f, true, "near", "a = :s");
    send(&f, true, "near", "(n < :n OR b = :s) AND a = :s");
    send(&f, true, "any", "");
    struct bytes lines = buf_view(monitor_sightings(f.nodes[0].monitor)), tag, line;
    while (bytes_take(&lines, strlen(SIGHTING_TAG), &tag)) {
        const uint8_t *end = memchr(lines.at, '\n', lines.len);
        assert_true(bytes_take(&lines, (size_t)(end - lines.at) + 1, &line));
        survey_take(survey, "us-east-1", line);
    }
    json_t *report cleanup(json_release) = survey_report(survey, 1);
    survey_write_markdown(report, &text);
    json_t *verdict cleanup(json_release) = check_text(buf_view(&text), targets);
    assert_int_equal(json_array_size(json_object_get(verdict, "patterns")), 3);
    if (!json_is_true(json_object_get(verdict, "passes")))
        fail_msg("%.*s\n%s", (int)text.len, (const char *)text.at, json_dumps(verdict, 0));
    survey_free(survey);
    monitored_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_row_passes_if_a_region_serves_it),
        cmocka_unit_test(test_watched_searches_pass),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
