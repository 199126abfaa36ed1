/* SPDX-License-Identifier: Apache-2.0 */
/* Vector indexes over time and over Regions, and searches that read many pieces of the store. */

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/rng.h"
#include "region/catalog/catalog.h"
#include "region/op/search.h"
#include "region/table/description_wire.h"
#include "tests/lib/region_call.h"
#include "tests/lib/vector_json.h"

enum { DELAY_MS = 500, ALLOCATION_MS = 200 };

#define SHOP VECTOR("shop", "COSINE", ALL "," SCHEMA(ELEMENT("a", "HASH") "," FILTER("b")))
#define ITEM(pk) PUT(S("pk", pk) "," S("a", "x") "," V("1", "0"))
#define FIND SEARCH("shop", WHERE("a = :t", S(":t", "x")))
#define NOTHING "{\"SearchResults\":[]}"

static void an_added_index_goes_through_its_phases_and_outlives_a_restart(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, 1);
    f.config.index_allocation_ms = ALLOCATION_MS;
    fixture_restart(&f, 0);
    region_expect(&f, 0, "CreateTable", CREATE_WITH(PK, ON_DEMAND), "TableDescription");
    region_expect(&f, 0, "PutItem", ITEM("old"), "{}");
    region_expect(&f, 0, "UpdateTable", CHANGE(A "," B, ADD(SHOP)),
                  "\"IndexStatus\":\"CREATING\",\"Backfilling\":false,\"IndexSizeBytes\"");
    region_expect(&f, 0, "SearchVectors", FIND, "Cannot search backfilling vector index: shop");
    region_expect(&f, 0, "UpdateTable", CHANGE("", DROP("shop")), "resource allocation phase");
    region_expect(&f, 0, "UpdateTable", CHANGE("", ADD(VECTOR("next", "COSINE", ALL))),
                  "Only 1 online index");
    fixture_restart(&f, 0);
    fixture_advance(&f, 2 * (uint64_t)ALLOCATION_MS);
    region_expect(&f, 0, "SearchVectors", FIND, S("pk", "old"));
    region_expect(&f, 0, "DescribeTable", TAB "}", SCHEMA(ELEMENT("a", "HASH") "," FILTER("b")));
    fixture_deinit(&f);
}

static void a_restored_table_can_be_searched(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, 1);
    region_expect(&f, 0, "CreateTable", CREATE(PK "," A "," B, SHOP), "TableDescription");
    region_expect(&f, 0, "PutItem", ITEM("kept"), "{}");
    fixture_advance(&f, 1000);
    const char *backup = region_call(&f, 0, "CreateBackup", TAB ",\"BackupName\":\"one\"}");
    const char *arn = strstr(backup, "arn:");
    assert_non_null(arn);
    fixture_advance(&f, 1000);
    region_expect(&f, 0, "DeleteTable", TAB "}", "TableDescription");
    fixture_advance(&f, 1000);
    char body[256];
    snprintf(body, sizeof(body), "{\"TargetTableName\":\"tab\",\"BackupArn\":\"%.*s\"}",
             (int)strcspn(arn, "\""), arn);
    region_expect(&f, 0, "RestoreTableFromBackup", body, "TableDescription");
    fixture_advance(&f, 1000);
    region_expect(&f, 0, "SearchVectors", FIND, S("pk", "kept"));
    fixture_deinit(&f);
}

/* Region 1 has an index delay, the others none. */
static void begin_delayed(struct fixture *f)
{
    fixture_init(f, 3);
    f->config.index_delay_ms = DELAY_MS;
    fixture_restart(f, 1);
    region_expect(f, 0, "CreateTable", CREATE(PK "," A "," B, SHOP), "TableDescription");
}

static void expect_region_1_to_lag(struct fixture *f)
{
    region_expect(f, 0, "PutItem", ITEM("new"), "{}");
    fixture_advance(f, DELAY_MS / 2);
    region_expect(f, 0, "SearchVectors", FIND, S("pk", "new"));
    region_expect(f, 1, "GetItem", TAB ",\"Key\":{" S("pk", "new") "}}", "\"Item\"");
    assert_null(strstr(region_call(f, 1, "SearchVectors", FIND), "new"));
    fixture_advance(f, DELAY_MS);
    region_expect(f, 1, "SearchVectors", FIND, S("pk", "new"));
}

static void a_replica_fills_its_own_index_and_lags_by_its_own_delay(void **state)
{
    struct fixture f;
    (void)state;
    begin_delayed(&f);
    region_expect(&f, 0, "PutItem", ITEM("old"), "{}");
    const char *second = region_id_name(f.nodes[1].region);
    assert_int_equal(fixture_do(&f, 0, fixture_replica(&f, "tab", true, second)), API_OK);
    fixture_advance(&f, 2000);
    region_expect(&f, 1, "SearchVectors", FIND, S("pk", "old"));
    expect_region_1_to_lag(&f);
    region_expect(&f, 1, "UpdateTable", CHANGE("", DROP("shop")), "TableDescription");
    fixture_advance(&f, 1000);
    region_expect(&f, 0, "SearchVectors", FIND, "does not have the specified index");
    fixture_deinit(&f);
}

static void a_strong_table_has_a_lagging_index_and_its_leader_checks_vectors(void **state)
{
    struct fixture f;
    (void)state;
    begin_delayed(&f);
    struct op *strong = fixture_strong(&f, "tab", region_id_name(f.nodes[1].region), NULL,
                                       region_id_name(f.nodes[2].region));
    assert_int_equal(fixture_do(&f, 0, strong), API_OK);
    fixture_advance(&f, 5000);
    expect_region_1_to_lag(&f);
    for (uint32_t node = 0; node < 2; node++) {
        region_expect(&f, node, "UpdateItem", SET("new", "SET v[2] = :x", "{\"N\":\"1\"}"),
                      "Expected: 2, Actual: 3");
        region_expect(&f, node, "GetItem",
                      TAB ",\"ConsistentRead\":true,\"Key\":{" S("pk", "new") "}}", V("1", "0"));
    }
    fixture_deinit(&f);
}

static void of_two_indexes_with_different_dimensions_all_regions_drop_the_later(void **state)
{
    struct fixture f;
    (void)state;
    fixture_init(&f, 2);
    region_expect(&f, 0, "CreateTable", CREATE_WITH(PK, ON_DEMAND), "TableDescription");
    const char *second = region_id_name(f.nodes[1].region);
    assert_int_equal(fixture_do(&f, 0, fixture_replica(&f, "tab", true, second)), API_OK);
    fixture_advance(&f, 2000);
    fixture_cut_both(&f, 0, 1, true);
    region_expect(&f, 0, "UpdateTable", CHANGE("", ADD(VECTOR("early", "COSINE", ALL))), "early");
    fixture_advance(&f, 100);
    region_expect(&f, 1, "UpdateTable", CHANGE("", ADD(VECTOR_ON("v", "late", "3", "COSINE", ALL))),
                  "late");
    fixture_cut_both(&f, 0, 1, false);
    fixture_advance(&f, 5000);
    for (uint32_t node = 0; node < 2; node++) {
        region_expect(&f, node, "SearchVectors", SEARCH("early", ""), NOTHING);
        assert_null(strstr(region_call(&f, node, "DescribeTable", TAB "}"), "late"));
    }
    fixture_deinit(&f);
}

static void a_peer_cannot_send_an_unsound_definition(void **state)
{
    const struct bytes v = bytes_literal("v");
    const struct vector_definition vectors[] = {
        {v, 2, VECTOR_EUCLIDEAN, 1, 1, {{bytes_literal("b"), VALUE_N}}}, /* the only sound one */
        {v, .dimensions = 0},
        {v, .dimensions = VECTOR_DIMENSIONS_MAX + 1},
        {v, 2, .distance = VECTOR_DISTANCE_COUNT},
        {v, 2, .hash_position = 1},
        {BYTES_NONE, .dimensions = 2},
        {bytes_literal("a"), .dimensions = 2},
        {v, 2, .filter_count = 1, .filters = {{bytes_literal("a"), VALUE_S}}},
        {v, 2, .filter_count = 1, .filters = {{bytes_literal("b"), VALUE_L}}},
    };
    struct fixture f;
    (void)state;
    fixture_init(&f, 2);
    fixture_global(&f);
    for (size_t i = 0; i < array_len(vectors); i++) {
        cleanup(description_deinit) struct description in = {0}, out = {0};
        cleanup(buf_deinit) struct buf bytes = {0};
        struct index_definition index = {bytes_literal("near"), .hash_count = 1,
                                         .key = {{bytes_literal("a"), VALUE_S}},
                                         .vector = &vectors[i]};
        description_replace(&in, &catalog_find(f.nodes[0].core, bytes_literal("tbl"))->d);
        description_set_index(&in, &index, (struct stamp){1, 1});
        description_encode(&in, false, &bytes);
        assert_int_equal(description_decode(buf_view(&bytes), false, &out), i == 0);
        assert_true(i > 0 || index_definition_equal(schema_find_index(out.table.schema, index.name),
                                                    &index));
    }
    fixture_deinit(&f);
}

/* ---- Against a plain sort ---- */

enum { VECTOR_COUNT = 10000, DIMENSIONS = 8, SCALE = 1024 };

struct sample {
    int at[DIMENSIONS]; /* in 1/SCALE, which floats hold exactly */
    uint32_t number;
    double score;
};

static void draw(struct rng *rng, struct sample *sample, struct buf *to)
{
    for (int i = 0; i < DIMENSIONS; i++) {
        sample->at[i] = (int)rng_between(rng, 0, 2 * (uint64_t)SCALE) - SCALE;
        buf_printf(to, "%s{\"N\":\"%.10f\"}", i > 0 ? "," : "[", (double)sample->at[i] / SCALE);
    }
    buf_append_text(to, "]");
}

static double plain_score(const char *index, const int *a, const int *b)
{
    double ab = 0, aa = 0, bb = 0;
    for (int i = 0; i < DIMENSIONS; i++) {
        ab += (double)a[i] * b[i];
        aa += (double)a[i] * a[i];
        bb += (double)b[i] * b[i];
    }
    if (strcmp(index, "cos") == 0)
        return 1 - ab / sqrt(aa * bb);
    return strcmp(index, "dot") == 0 ? -ab / SCALE / SCALE : sqrt(aa + bb - 2 * ab) / SCALE;
}

static int score_order(const void *a, const void *b)
{
    const struct sample *left = a, *right = b;
    return (left->score > right->score) - (left->score < right->score);
}

static struct op *send_text(struct fixture *f, const char *operation, struct buf *body)
{
    buf_append_u8(body, 0);
    struct op *op = region_parse(f, 0, operation, (const char *)body->at);
    assert_false(op->answered);
    fixture_do(f, 0, op);
    buf_reset(body);
    return op;
}

static void expect_sorted(struct fixture *f, struct rng *rng, struct sample *samples,
                          const char *index)
{
    struct buf body cleanup(buf_deinit) = {0};
    struct sample query;
    buf_printf(&body, TAB ",\"IndexName\":\"%s\",\"TopK\":100,\"SearchVector\":", index);
    draw(rng, &query, &body);
    buf_append_text(&body, "}");
    uint64_t reads = f->reads;
    const struct op *op = send_text(f, "SearchVectors", &body);
    assert_int_equal(op->result.scanned_count, VECTOR_COUNT);
    assert_true(f->reads - reads > 5);
    assert_true(op->arena->used < 32 * (size_t)1024);
    for (uint32_t i = 0; i < VECTOR_COUNT; i++)
        samples[i].score = plain_score(index, query.at, samples[i].at);
    qsort(samples, VECTOR_COUNT, sizeof(*samples), score_order);
    const char *answer = region_answer(op);
    for (uint32_t i = 0; i < SEARCH_RESULTS_MAX; i++) {
        char hit[64];
        int len = snprintf(hit, sizeof(hit),
                           "{\"Item\":{" S("pk", "%u") "},\"Score\":", samples[i].number);
        answer = strstr(answer, "{\"Item\"");
        assert_non_null(answer);
        assert_memory_equal(answer, hit, (size_t)len);
        answer += len;
        assert_true(fabs(fabs(strtod(answer, NULL)) - fabs(samples[i].score)) < 1e-6);
    }
    assert_null(strstr(answer, "{\"Item\""));
}

#define OF_EIGHT(name, distance) VECTOR_ON("v", name, "8", distance, KEYS_ONLY)

static void a_search_equals_a_plain_sort_of_ten_thousand_vectors(void **state)
{
    static struct sample samples[VECTOR_COUNT];
    struct buf body cleanup(buf_deinit) = {0};
    struct fixture f;
    struct rng rng;
    (void)state;
    rng_init(&rng, 1);
    fixture_init(&f, 1);
    region_expect(&f, 0, "CreateTable",
                  CREATE(PK, OF_EIGHT("cos", "COSINE") "," OF_EIGHT("euclid", "EUCLIDEAN")),
                  "TableDescription");
    for (uint32_t i = 0; i < VECTOR_COUNT; i++) {
        buf_append_text(&body, body.len > 0 ? "," : "{\"RequestItems\":{\"tab\":[");
        buf_printf(&body, "{\"PutRequest\":{\"Item\":{" S("pk", "%u") ",\"v\":{\"L\":", i);
        samples[i].number = i;
        draw(&rng, &samples[i], &body);
        buf_append_text(&body, "}}}}");
        if ((i + 1) % BATCH_WRITE_MAX != 0)
            continue;
        buf_append_text(&body, "]}}");
        assert_int_equal(send_text(&f, "BatchWriteItem", &body)->result.error, API_OK);
    }
    region_expect(&f, 0, "UpdateTable", CHANGE("", ADD(OF_EIGHT("dot", "DOT_PRODUCT"))), "dot");
    fixture_advance(&f, 1000);
    expect_sorted(&f, &rng, samples, "cos");
    expect_sorted(&f, &rng, samples, "euclid");
    expect_sorted(&f, &rng, samples, "dot");
    fixture_deinit(&f);
}

static void an_answer_has_at_most_16_mb(void **state)
{
    enum { TEXT_LEN = 400000, FITTING = SEARCH_ANSWER_BYTES_MAX / TEXT_LEN };
    struct buf body cleanup(buf_deinit) = {0};
    struct fixture f;
    (void)state;
    fixture_init(&f, 1);
    region_expect(&f, 0, "CreateTable", CREATE(PK, VECTOR("cos", "COSINE", ALL)), "Description");
    for (int i = 0; i <= FITTING; i++) {
        buf_printf(&body, PUT(S("pk", "%d") "," V("1", "0") "," S("z", "%*s")), i, TEXT_LEN, "");
        assert_int_equal(send_text(&f, "PutItem", &body)->result.error, API_OK);
    }
    buf_printf(&body, SEARCH_FOR("cos", XY("1", "0"), "%d", ""), FITTING);
    const struct op *op = send_text(&f, "SearchVectors", &body);
    assert_int_equal(op->result.error, API_OK);
    assert_true(op->search->consumed_bytes > (uint64_t)FITTING * TEXT_LEN);
    region_expect(&f, 0, "SearchVectors", SEARCH_FOR("cos", XY("1", "0"), "100", ""), "16 MB");
    region_expect(&f, 0, "SearchVectors", SEARCH_FOR("cos", XY("1", "0"), "100", ONLY("pk")),
                  S("pk", "41"));
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_added_index_goes_through_its_phases_and_outlives_a_restart),
        cmocka_unit_test(a_restored_table_can_be_searched),
        cmocka_unit_test(a_replica_fills_its_own_index_and_lags_by_its_own_delay),
        cmocka_unit_test(a_strong_table_has_a_lagging_index_and_its_leader_checks_vectors),
        cmocka_unit_test(of_two_indexes_with_different_dimensions_all_regions_drop_the_later),
        cmocka_unit_test(a_peer_cannot_send_an_unsound_definition),
        cmocka_unit_test(a_search_equals_a_plain_sort_of_ten_thousand_vectors),
        cmocka_unit_test(an_answer_has_at_most_16_mb),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
