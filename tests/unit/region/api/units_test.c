/* SPDX-License-Identifier: Apache-2.0 */
/* The capacity units of each operation, and how ConsumedCapacity shows them. What a write costs an
 * index is in index_capacity_test.c. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/lib/capacity_call.h"

#define TAB "'TableName':'tab',"
#define GET(sk) TAB "'Key':{" KEY("a", sk) "}"
#define STRONG ",'ConsistentRead':true"
#define NEVER ",'ConditionExpression':'attribute_exists(nothing)'"
#define SET_X(filler)                                                                              \
    ",'UpdateExpression':'SET x = :x','ExpressionAttributeValues':{':x':{'S':'@" #filler "'}}"
#define INDEXED(sk, filler)                                                                        \
    "{" KEY("a", sk) ",'g':{'S':'g'},'l':{'S':'" sk "'},'x':{'S':'@" #filler "'}}"

static int begin(void **state)
{
    (void)state;
    begin_regions(1, false);
    make_table("tab", ON_DEMAND, NULL, false);
    make_table("idx", ON_DEMAND, "", true);
    return 0;
}

static double units_of(const struct op *op)
{
    uint64_t half_units = 0;
    for (uint32_t i = 0; i < op->result.capacity_count; i++) {
        half_units += op->result.capacity[i].half_units;
        for (uint32_t j = 0; j < op->result.capacity[i].index_count; j++)
            half_units += op->result.capacity[i].indexes[j].half_units;
    }
    return (double)half_units / 2;
}

/* In this order. */
static const struct {
    const char *operation, *members;
    double units;
    enum api_error error;
} priced[] = {
    {"Scan", TAB "'Limit':9", 0.5, API_OK},
    {"Scan", TAB "'Limit':9" STRONG, 1, API_OK},
    {"GetItem", GET("1"), 0.5, API_OK},
    {"GetItem", GET("1") STRONG, 1, API_OK},
    {"DeleteItem", GET("1"), 1, API_OK},
    {"PutItem", TAB "'Item':" ITEM("a", "1", 1017), 1, API_OK},
    {"PutItem", TAB "'Item':" ITEM("a", "1", 1018), 2, API_OK},
    {"PutItem", TAB "'Item':" ITEM("a", "1", 1), 2, API_OK}, /* the old item is larger */
    {"UpdateItem", GET("1") SET_X(4089), 4, API_OK},
    {"GetItem", GET("1") STRONG, 1, API_OK},
    {"UpdateItem", GET("1") SET_X(4090), 5, API_OK},
    {"GetItem", GET("1") STRONG ",'ProjectionExpression':'pk'", 2, API_OK},
    {"GetItem", GET("1"), 1, API_OK},
    {"UpdateItem", GET("1") SET_X(2000), 5, API_OK},
    /* A failed condition: as if the write had succeeded. */
    {"PutItem", TAB "'Item':" ITEM("a", "1", 3000) NEVER, 3, API_CONDITION_FAILED},
    {"PutItem", TAB "'Item':" ITEM("a", "1", 1) NEVER, 2, API_CONDITION_FAILED},
    {"UpdateItem", GET("1") SET_X(6000) NEVER, 6, API_CONDITION_FAILED},
    {"DeleteItem", GET("1") NEVER, 2, API_CONDITION_FAILED},
    {"DeleteItem", GET("9") NEVER, 1, API_CONDITION_FAILED},
    /* Batches round each item; pages round once, before filter and projection. */
    {"BatchWriteItem",
     "'RequestItems':{'tab':[{'PutRequest':{'Item':" ITEM(
         "a", "2", 1100) "}},"
                         "{'PutRequest':{'Item':" ITEM(
                             "a", "3", 1100) "}},"
                                             "{'DeleteRequest':{'Key':{" KEY("a", "9") "}}}]}",
     5, API_OK},
    {"BatchGetItem",
     "'RequestItems':{'tab':{'Keys':[{" KEY("a", "1") "},{" KEY("a", "2") "},{" KEY(
         "a", "3") "}]" STRONG "}}",
     3, API_OK},
    {"Query", TAB QUERY("a") STRONG ",'FilterExpression':'attribute_exists(nothing)'", 2, API_OK},
    {"Query", TAB QUERY("a") STRONG ",'Limit':2", 1, API_OK},
    {"Scan", TAB "'ProjectionExpression':'pk'", 1, API_OK},
    {"ExecuteStatement", "'Statement':'SELECT pk FROM tab WHERE pk = `a` AND x = 1'" STRONG, 2,
     API_OK},
    {"ExecuteStatement", "'Statement':'UPDATE tab SET y = 1 WHERE pk = `a` AND sk = `1`'", 2,
     API_OK},
    {"DeleteItem", GET("1"), 2, API_OK},
    /* Transactions: the table twice, indexes once, and no index if it is cancelled. */
    {"TransactGetItems", "'TransactItems':[{'Get':{" GET("2") "}},{'Get':{" GET("9") "}}]", 4,
     API_OK},
    {"TransactWriteItems",
     "'TransactItems':[{'ConditionCheck':{" GET(
         "2") ",'ConditionExpression':'attribute_exists(pk)'}}]",
     4, API_OK},
    {"TransactWriteItems",
     "'TransactItems':[{'Put':{'TableName':'idx','Item':" INDEXED(
         "1", 1) "}},{'Put':{" TAB "'Item':" ITEM("a", "9", 3000) NEVER "}}]",
     2 + 6, API_TRANSACTION_CANCELED},
    {"TransactWriteItems",
     "'TransactItems':[{'Put':{'TableName':'idx','Item':" INDEXED("1", 1) "}}]", 2 + 1 + 1, API_OK},
    /* Indexes: entries; a local one adds each item that it has to fetch. */
    {"PutItem", "'TableName':'idx','Item':" INDEXED("2", 5000), 5 + 5 + 1, API_OK},
    {"Query", "'TableName':'idx'," QUERY_INDEX("g"), 1, API_OK},
    {"Query", "'TableName':'idx','IndexName':'lsi'," QUERY("a") STRONG, 1, API_OK},
    {"Query", "'TableName':'idx','IndexName':'lsi','Select':'ALL_ATTRIBUTES'," QUERY("a") STRONG,
     1 + 1 + 2, API_OK},
};

static void each_operation_has_its_price(void **state)
{
    (void)state;
    for (size_t i = 0; i < array_len(priced); i++) {
        const struct op *op = CALL(priced[i].operation, "{%s}", priced[i].members);
        if (op->result.error != priced[i].error || units_of(op) != priced[i].units)
            fail_msg("%s %s\n  costs %g: %.300s", priced[i].operation, priced[i].members,
                     units_of(op), region_answer(op));
    }
}

static void each_value_has_its_size(void **state)
{
    (void)state;
    static const struct {
        const char *value;
        int size;
    } values[] = {
        {"'S':'\xc3\xa4'", 2},
        {"'B':'AAAA'", 3},
        {"'N':'1234'", 3},
        {"'N':'-1234'", 4},
        {"'N':'1.2'", 3},
        {"'N':'001200'", 2},
        {"'N':'0.0000001'", 2},
        {"'BOOL':true", 1},
        {"'NULL':true", 1},
        {"'L':[{'S':'ab'},{'NULL':true}]", 3 + 3 + 2},
        {"'M':{'key':{'S':'ab'}}", 3 + 1 + 3 + 2},
        {"'SS':['ab','cde']", 5},
    };
    for (size_t i = 0; i < array_len(values); i++) {
        for (int over = 0; over < 2; over++) {
            const struct op *op =
                CALL("PutItem", "{" TAB "'Item':{" KEY("%c", "%d") ",'v':{%s},'x':{'S':'@%d'}}}",
                     (int)('a' + i), over, values[i].value, 1024 - 8 - values[i].size + over);
            if (units_of(op) != 1 + over)
                fail_msg("%s has not %d bytes", values[i].value, values[i].size);
        }
    }
}

#define INSERT(sk) "{'Statement':'INSERT INTO idx VALUE {`pk`:`a`,`sk`:`" sk "`}'}"
#define TOTAL ",'ReturnConsumedCapacity':'TOTAL'"
#define INDEXES ",'ReturnConsumedCapacity':'INDEXES'"

static void consumed_capacity_has_the_forms_of_aws(void **state)
{
    (void)state;
    static const char *const calls[][3] = {
        {"GetItem", GET("1"), "{}"},
        {"GetItem", GET("1") ",'ReturnConsumedCapacity':'NONE'", "{}"},
        {"GetItem", GET("1") ",'ReturnConsumedCapacity':'x'",
         "1 validation error detected: Value `x` at `returnConsumedCapacity` failed to "
         "satisfy constraint: Member must satisfy enum value set: [INDEXES, TOTAL, NONE]"},
        {"GetItem", GET("1") TOTAL, "{'ConsumedCapacity':{'TableName':'tab','CapacityUnits':0.5}}"},
        {"GetItem", "'TableName':'" ARN "tab','Key':{" KEY("a", "1") "}" TOTAL,
         "{'TableName':'" ARN "tab','CapacityUnits':0.5}"},
        {"DeleteItem", GET("1") NEVER TOTAL,
         "Exception','message':'The conditional request failed'}"},
        {"PutItem", "'TableName':'idx','Item':" INDEXED("1", 1) TOTAL,
         "{'TableName':'idx','CapacityUnits':3.0}"},
        {"PutItem", "'TableName':'idx','Item':" INDEXED("2", 1) INDEXES,
         "'CapacityUnits':3.0,'Table':{'CapacityUnits':1.0},'LocalSecondaryIndexes':{'lsi':{"
         "'CapacityUnits':1.0}},'GlobalSecondaryIndexes':{'gsi':{'CapacityUnits':1.0}}}"},
        {"Query", "'TableName':'idx'," QUERY_INDEX("g") INDEXES,
         "'Table':{'CapacityUnits':0.0},'GlobalSecondaryIndexes':{'gsi':{'CapacityUnits':0.5}}}"},
        {"BatchGetItem",
         "'RequestItems':{'tab':{'Keys':[{" KEY("a", "1") "}]},'" ARN "idx':{'Keys':[{" KEY(
             "a", "1") "}]}}" TOTAL,
         "[{'TableName':'tab','CapacityUnits':0.5},{'TableName':'" ARN
         "idx','CapacityUnits':0.5}]"},
        {"BatchExecuteStatement", "'Statements':[" INSERT("1") "]" TOTAL, "'TableName':'idx'}]}"},
        {"BatchExecuteStatement", "'Statements':[" INSERT("1") "," INSERT("3") "]" TOTAL,
         "[{'TableName':'idx','CapacityUnits':2.0}]"},
        {"TransactGetItems", "'TransactItems':[{'Get':{" GET("1") "}}]" INDEXES,
         "[{'TableName':'tab','CapacityUnits':2.0,'ReadCapacityUnits':2.0,'Table':{"
         "'CapacityUnits':2.0,'ReadCapacityUnits':2.0}}]"},
        {"TransactWriteItems", "'TransactItems':[{'Delete':{" GET("1") "}}]" TOTAL,
         "[{'TableName':'tab','CapacityUnits':2.0,'WriteCapacityUnits':2.0}]"},
    };
    for (size_t i = 0; i < array_len(calls); i++)
        EXPECT(CALL(calls[i][0], "{%s}", calls[i][1]), calls[i][2]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_operation_has_its_price, begin, end_regions),
        cmocka_unit_test_setup_teardown(each_value_has_its_size, begin, end_regions),
        cmocka_unit_test_setup_teardown(consumed_capacity_has_the_forms_of_aws, begin, end_regions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
