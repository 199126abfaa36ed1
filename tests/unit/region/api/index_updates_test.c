/* SPDX-License-Identifier: Apache-2.0 */
/* GlobalSecondaryIndexUpdates of UpdateTable: what AWS refuses by the request alone, what it
 * refuses by the table as it is, and what the control plane is handed. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/lib/index_json.h"
#include "tests/lib/language_calls.h"

static int setup(void **state)
{
    *state = language_new();
    return 0;
}

static int teardown(void **state)
{
    language_free(*state);
    return 0;
}

#define REFUSED(message) VALIDATION message "\"}"
#define UPDATE(definitions, updates)                                                               \
    "{\"TableName\":\"tab\",\"AttributeDefinitions\":[" definitions                                \
    "],\"GlobalSecondaryIndexUpdates\":[" updates "]}"
#define ADD(name, key) "{\"Create\":" INDEX(name, key, ALL) "}"
#define DROP(name) "{\"Delete\":{\"IndexName\":\"" name "\"}}"
#define CHANGE(name) "{\"Update\":{\"IndexName\":\"" name "\"," UNITS("5", "6") "}}"

static void updates_of_indexes(void **state)
{
    static const struct call calls[] = {
        {"UpdateTable",
         UPDATE("",
                "{\"Create\":" INDEX("gsi", HASH("a"), ALL) ",\"Delete\":{\"IndexName\":\"gsi\"}}"),
         REFUSED(INVALID "Only one global secondary index action is allowed per "
                         "GlobalSecondaryIndexUpdate object")},
        {"UpdateTable", UPDATE("", "{}"),
         REFUSED(INVALID
                 "One of GlobalSecondaryIndexUpdate.Update, "
                 "GlobalSecondaryIndexUpdate.Create, GlobalSecondaryIndexUpdate.Delete must "
                 "not be null")},
        {"UpdateTable", UPDATE("", CHANGE("gsi") "," DROP("gsi")),
         REFUSED(INVALID "Only one global secondary index update per index is allowed "
                         "simultaneously. Index: gsi")},
        {"UpdateTable", UPDATE("", DROP("gsi") "," DROP("other")),
         "{\"__type\":\"com.amazonaws.dynamodb.v20120810#LimitExceededException\",\"message\":"
         "\"Subscriber limit exceeded: Only 1 online index can be created or deleted "
         "simultaneously per table\"}"},
        {"UpdateTable", UPDATE("", ADD("gsi", HASH("a"))),
         REFUSED(INVALID "AttributeDefinitions is not specified for index: gsi")},
        {"UpdateTable", UPDATE(PK, ADD("gsi", HASH("a"))),
         REFUSED(INVALID "Some index key attributes are not defined in AttributeDefinitions. Keys: "
                         "[a], AttributeDefinitions: [pk]")},
        {"UpdateTable", UPDATE(A "," A, ADD("gsi", HASH("a"))),
         REFUSED("Attribute Name is duplicated: a")},
        {"UpdateTable", UPDATE(A, ADD("gsi", RANGE("a"))),
         REFUSED("Invalid KeySchema: The first KeySchemaElement is not a HASH key type")},
        {"UpdateTable",
         "{\"TableName\":\"tab\",\"GlobalSecondaryIndexUpdates\":[" DROP("gsi") "]," UNITS("5",
                                                                                           "5") "}",
         REFUSED(INVALID "You cannot create or delete index while updating table IOPS")},
        {"UpdateTable",
         "{\"TableName\":\"tab\",\"GlobalSecondaryIndexUpdates\":[" DROP(
             "gsi") "],\"StreamSpecification\":{\"StreamEnabled\":false}}",
         REFUSED(INVALID "You cannot create or delete index while changing stream status")},
        {"UpdateTable", UPDATE("", ""), "~At least one of ProvisionedThroughput"},
        {"UpdateTable",
         "{\"TableName\":\"tab\",\"GlobalSecondaryIndexUpdates\":[],\"DeletionProtectionEnabled\":"
         "true}",
         REFUSED(INVALID "List of GlobalSecondaryIndexUpdates is empty")},
    };
    RUN(*state, calls);
}

static void the_control_plane_gets_updates(void **state)
{
    struct language *language = *state;
    /* Superfluous definitions are ignored; other indexes may change beside a creation. */
    language_call(language, "UpdateTable",
                  UPDATE(B "," A, ADD("gsi", HASH("a")) "," CHANGE("other")));
    const struct op_control *control = language->op->control;
    assert_false(language->op->answered);
    assert_int_equal(control->index_update_count, 2);
    assert_int_equal(control->index_updates[0].kind, INDEX_UPDATE_CREATE);
    assert_true(bytes_is(control->index_updates[0].definition.key[0].name, "a"));
    assert_false(control->index_updates[0].units.given);
    assert_int_equal(control->index_updates[1].kind, INDEX_UPDATE_UPDATE);
    assert_true(bytes_is(control->index_updates[1].definition.name, "other"));
    assert_int_equal(control->index_updates[1].units.write, 6);
}

#define IN_USE                                                                                     \
    "{\"__type\":\"com.amazonaws.dynamodb.v20120810#ResourceInUseException\",\"message\":"         \
    "\"Attempt to change a resource which is still in use: "
#define LIMIT                                                                                      \
    "{\"__type\":\"com.amazonaws.dynamodb.v20120810#LimitExceededException\",\"message\":"         \
    "\"Subscriber limit exceeded: "
#define ONE_AT_A_TIME                                                                              \
    LIMIT "Only 1 online index can be created or deleted simultaneously per table\"}"
#define NO_INDEX(name)                                                                             \
    "{\"__type\":\"com.amazonaws.dynamodb.v20120810#ResourceNotFoundException\",\"message\":"      \
    "\"Requested resource not found: Index " name " for table tab\"}"
#define CREATE_TAB                                                                                 \
    "{\"TableName\":\"tab\",\"BillingMode\":\"PAY_PER_REQUEST\",\"AttributeDefinitions\":[" PK     \
    "," SK "," A "],\"KeySchema\":[" TABLE                                                         \
    "]," LOCAL(INDEX("lsi", HASH("pk") "," RANGE("a"), ALL)) "," GLOBAL(                           \
        INDEX("gsi", HASH("a"), ALL) "," INDEX("two", HASH("a"), ALL)) "}"

static void updates_meet_the_table(void **state)
{
    struct language *language = *state;
    language_call(language, "CreateTable", CREATE_TAB);
    static const struct call calls[] = {
        {"UpdateTable", UPDATE(A, ADD("gsi", HASH("a"))),
         REFUSED("Attempting to create an index which already exists")},
        {"UpdateTable", UPDATE(A, ADD("lsi", HASH("a"))),
         REFUSED("Attempting to create an index which already exists")},
        {"UpdateTable", UPDATE("", DROP("nope")), NO_INDEX("nope")},
        {"UpdateTable", UPDATE("", CHANGE("nope")), NO_INDEX("nope")},
        {"UpdateTable", UPDATE("", DROP("lsi")),
         REFUSED("Cannot delete an index that is not a GlobalSecondaryIndex: lsi")},
        {"UpdateTable", UPDATE("", CHANGE("lsi")),
         REFUSED("Cannot update an index that is not a GlobalSecondaryIndex: lsi")},
        {"UpdateTable", UPDATE(DEFINE("a", "N"), ADD("new", HASH("a"))),
         REFUSED(INVALID "Attributes cannot be redefined. Please check that your attribute has the "
                         "same type as previously defined. Existing schema: Schema:[SchemaElement: "
                         "key{pk:S:HASH}, SchemaElement: key{a:S:RANGE}] New schema: "
                         "Schema:[SchemaElement: key{a:N:HASH}]")},
        {"UpdateTable", UPDATE("", CHANGE("gsi")),
         REFUSED(INVALID "The only Updates for index: gsi when TableThroughputMode is "
                         "PAY_PER_REQUEST can be to OnDemandThroughput, WarmThroughput")},
        {"UpdateTable",
         "{\"TableName\":\"tab\",\"BillingMode\":\"PROVISIONED\"," UNITS(
             "5", "5") ",\"GlobalSecondaryIndexUpdates\":[" CHANGE("gsi") "]}",
         REFUSED(INVALID "ProvisionedThroughput must be specified for index: two")},
        {"UpdateTable",
         "{\"TableName\":\"tab\",\"BillingMode\":\"PROVISIONED\"," UNITS(
             "5", "5") ",\"GlobalSecondaryIndexUpdates\":[" CHANGE("gsi") "," CHANGE("two") "]}",
         "~TableDescription"},
        /* A known attribute may be defined again, and superfluous ones are ignored. */
        {"UpdateTable", UPDATE(A "," B, ADD("new", HASH("a"))), "~TableDescription"},
        {"UpdateTable", UPDATE("", DROP("gsi")), "~TableDescription"},
    };
    RUN(language, calls);
    struct table *table = language_find(language, bytes_literal("tab"));
    table->billing = BILLING_PROVISIONED;
    table->indexes[1].read_units = 5;
    table->indexes[1].write_units = 6;
    static const struct call provisioned[] = {
        {"UpdateTable", UPDATE("", CHANGE("gsi")),
         "~The provisioned throughput for the index gsi will not change. "},
        {"UpdateTable", UPDATE("", CHANGE("two")), "~TableDescription"},
        {"UpdateTable", UPDATE(A, ADD("new", HASH("a"))),
         REFUSED(INVALID "ProvisionedThroughput is not specified for index: new")},
    };
    RUN(language, provisioned);
}

static void indexes_change_one_after_the_other(void **state)
{
    struct language *language = *state;
    language_call(language, "CreateTable", CREATE_TAB);
    struct table *table = language_find(language, bytes_literal("tab"));
    static const struct call allocating[] = {
        {"UpdateTable", UPDATE("", DROP("gsi")),
         IN_USE "Index creation is in resource allocation phase. Retry deletion during backfilling "
                "phase or when the index is active. Table: tab Index: gsi\"}"},
        {"UpdateTable", UPDATE(A, ADD("new", HASH("a"))), ONE_AT_A_TIME},
        {"UpdateTable", UPDATE("", DROP("two")), ONE_AT_A_TIME},
        {"DeleteTable", "{\"TableName\":\"tab\"}",
         IN_USE "Cannot delete table while indexes are being created, updated, or deleted.\"}"},
    };
    table->indexes[1].status = INDEX_CREATING;
    RUN(language, allocating);
    static const struct call backfilling[] = {
        {"UpdateTable", UPDATE("", DROP("gsi")), "~TableDescription"},
        {"UpdateTable", UPDATE("", DROP("two")), ONE_AT_A_TIME},
    };
    table->indexes[1].backfilling = true;
    RUN(language, backfilling);
    static const struct call deleting[] = {
        {"UpdateTable", UPDATE("", DROP("gsi")), ONE_AT_A_TIME},
        {"UpdateTable", UPDATE(A, ADD("new", HASH("a"))), ONE_AT_A_TIME},
    };
    table->indexes[1].status = INDEX_DELETING;
    RUN(language, deleting);
    static const struct call updating[] = {
        {"UpdateTable", UPDATE("", CHANGE("gsi")), "~ResourceInUseException"},
        {"UpdateTable", UPDATE(A, ADD("new", HASH("a"))), "~TableDescription"},
    };
    table->indexes[1].status = INDEX_UPDATING;
    RUN(language, updating);
}

/* Regions that were apart may have made more than 20 together; then none is added. */
static void a_table_has_at_most_20_global_indexes(void **state)
{
    struct language *language = *state;
    static char list[16 * 1024], body[20 * 1024];
    index_json_repeat(list, sizeof(list), INDEX("gsi%d", HASH("pk"), ALL), 20);
    snprintf(
        body, sizeof(body),
        "{\"TableName\":\"tab\",\"BillingMode\":\"PAY_PER_REQUEST\",\"AttributeDefinitions\":[" PK
        "],\"KeySchema\":[" HASH("pk") "]," GLOBAL("%s") "}",
        list);
    assert_non_null(strstr(language_call(language, "CreateTable", body), "TableDescription"));
    assert_string_equal(language_call(language, "UpdateTable", UPDATE(PK, ADD("new", HASH("pk")))),
                        LIMIT
                        "Number of global secondary indexes exceeds per-table limit of 20\"}");
}

static void an_index_is_not_created_beside_throughput_or_a_stream(void **state)
{
#define BESIDE(member)                                                                             \
    "{\"TableName\":\"tab\",\"AttributeDefinitions\":[" A "]," member                              \
    ",\"GlobalSecondaryIndexUpdates\":[" ADD("gsi", HASH("a")) "]}"
    static const struct call calls[] = {
        {"UpdateTable", BESIDE(UNITS("5", "5")),
         REFUSED(INVALID "You cannot create or delete index while updating table IOPS")},
        {"UpdateTable", BESIDE("\"StreamSpecification\":{\"StreamEnabled\":false}"),
         REFUSED(INVALID "You cannot create or delete index while changing stream status")},
    };
    RUN(*state, calls);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(updates_of_indexes),
        TEST(the_control_plane_gets_updates),
        TEST(updates_meet_the_table),
        TEST(indexes_change_one_after_the_other),
        TEST(a_table_has_at_most_20_global_indexes),
        TEST(an_index_is_not_created_beside_throughput_or_a_stream),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
