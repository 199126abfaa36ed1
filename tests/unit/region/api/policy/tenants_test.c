/* SPDX-License-Identifier: Apache-2.0 */
/* Three tenants share tables, and each may touch only its own keys. Generated requests of every
 * kind must be allowed exactly when a plain evaluator says so. Apart from that, no answer may show
 * another tenant's item, and no such item may change. TIDEMARK_REQUESTS and TIDEMARK_SEED vary the
 * run. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/base/check.h"
#include "conflict/base/crc32c.h"
#include "conflict/base/rng.h"
#include "region/store/keyspace.h"
#include "tests/lib/signed_call.h"

enum { TENANTS = 3, PARTITIONS = 3, SORT_KEYS = 4, TOUCHES_MAX = 4 };

/* One name begins another, and one is a wildcard. A tenant's keys are NAME#0, NAME#1, ... */
static const char *const tenants[TENANTS] = {"t1", "t10", "t*"};
static const char *const access_keys[TENANTS] = {"A", "B", "C"};
static const char *const tables[] = {"orders", "notes", "audit"};

#define USER(key, tenant, more)                                                                    \
    "{'UserName':'" key "','Tags':{'tenant':'" tenant "'},'Policies':['own keys'" more "],"        \
    "'AccessKeys':[{'AccessKeyId':'" key "','SecretAccessKey':'secret of " key "'}]}"

static const char users_file[] =
    "{'Policies':{'own keys':{'Version':'2012-10-17','Statement':{'Effect':'Allow',"
    "'Action':'dynamodb:*','Resource':['" TABLE_ARN "orders*','" TABLE_ARN "notes*'],"
    "'Condition':{'Null':{'dynamodb:LeadingKeys':'false'},'ForAllValues:StringLike':"
    "{'dynamodb:LeadingKeys':'${aws:PrincipalTag/tenant}#*'}}}},"
    "'no transactions':{'Statement':{'Effect':'Deny','Action':'*','Resource':'*','Condition':"
    "{'StringLike':{'dynamodb:EnclosingOperation':'*Transact*'}}}}},"
    "'Users':[" USER("A", "t1", "") "," USER("B", "t10", ",'no transactions'") "," USER("C", "t*",
                                                                                        "") "]}";

static const char policy_of_notes[] =
    "{'Effect':'Deny','Principal':'*','Resource':'*','Action':['dynamodb:DeleteItem',"
    "'dynamodb:PartiQLDelete']}";

/* What a request does to one partition, or to a whole table if `key` is NULL. */
struct touch {
    const char *table, *key;
    bool deletes;
};

struct draft {
    struct arena arena;
    struct rng *rng;
    uint32_t tenant;
    const char *operation;
    struct touch touches[TOUCHES_MAX];
    uint32_t touch_count;
};

static struct fixture f;
static const char *stream_arn, *shard_id, *iterator;

/* ---- The plain evaluator ---- */

static bool plainly_allows(const struct draft *draft, const struct touch *touch)
{
    const char *tenant = tenants[draft->tenant];
    if (strcmp(touch->table, "audit") == 0 || touch->key == NULL)
        return false;
    if (touch->deletes && strcmp(touch->table, "notes") == 0)
        return false;
    if (strcmp(tenant, "t10") == 0 && strstr(draft->operation, "Transact") != NULL)
        return false;
    return strncmp(touch->key, tenant, strlen(tenant)) == 0 && touch->key[strlen(tenant)] == '#';
}

/* ---- Parts of requests ---- */

#define TEXT(...) text_of(&draft->arena, __VA_ARGS__)

static uint32_t pick(struct draft *draft, uint32_t count)
{
    return (uint32_t)rng_below(draft->rng, count);
}

static const char *any_table(struct draft *draft)
{
    return tables[pick(draft, 12) == 0 ? 2 : pick(draft, 2)];
}

static const char *any_key(struct draft *draft)
{
    return TEXT("%s#%u", tenants[pick(draft, 3) == 0 ? pick(draft, TENANTS) : draft->tenant],
                pick(draft, PARTITIONS));
}

static const char *touch(struct draft *draft, const char *table, const char *key, bool deletes)
{
    check(draft->touch_count < TOUCHES_MAX);
    draft->touches[draft->touch_count++] = (struct touch){table, key, deletes};
    return key;
}

static const char *key_json(struct draft *draft, const char *key, uint32_t sort)
{
    return TEXT("{'pk':{'S':'%s'},'sk':{'N':'%u'}}", key, sort);
}

/* `copy` shows the owner in every projection. `kind` is the key of an index that all share. */
static const char *item_json(struct draft *draft, const char *key, uint32_t sort)
{
    return TEXT("{'pk':{'S':'%s'},'sk':{'N':'%u'},'copy':{'S':'%s'},'kind':{'S':'any'},"
                "'n':{'N':'%u'}}",
                key, sort, key, pick(draft, 1000));
}

enum verb { GET, PUT, UPDATE, DELETE, CHECK };

/* The members of a request on one item, or of an action of a transaction. */
static const char *item_members(struct draft *draft, enum verb verb, uint32_t sort)
{
    const char *table = any_table(draft),
               *key = touch(draft, table, any_key(draft), verb == DELETE);
    const char *name = TEXT("'TableName':'%s%s'", pick(draft, 4) == 0 ? TABLE_ARN : "", table);
    const char *condition = verb == CHECK || (verb != GET && pick(draft, 4) == 0)
                                ? ",'ConditionExpression':'attribute_not_exists(n)',"
                                  "'ReturnValuesOnConditionCheckFailure':'ALL_OLD'"
                                : "";
    if (verb == PUT)
        return TEXT("%s,'Item':%s%s", name, item_json(draft, key, sort), condition);
    return TEXT("%s,'Key':%s%s%s", name, key_json(draft, key, sort), condition,
                verb == UPDATE
                    ? ",'UpdateExpression':'ADD n :n','ExpressionAttributeValues':{':n':{'N':'1'}}"
                    : "");
}

static const char *item_statement(struct draft *draft, enum verb verb, uint32_t sort)
{
    const char *table = any_table(draft),
               *key = touch(draft, table, any_key(draft), verb == DELETE);
    const char *start = verb == GET      ? TEXT("SELECT * FROM %s", table)
                        : verb == UPDATE ? TEXT("UPDATE %s SET n = %u", table, pick(draft, 1000))
                                         : TEXT("DELETE FROM %s", table);
    const char *text =
        verb == PUT ? TEXT("INSERT INTO %s VALUE {^pk^:?,^sk^:%u,^copy^:^%s^}", table, sort, key)
        : verb == CHECK
            ? TEXT("EXISTS(SELECT * FROM %s WHERE pk = ? AND sk = %u AND n > 0)", table, sort)
            : TEXT("%s WHERE sk = %u AND pk = ?", start, sort);
    return TEXT("{'Statement':'%s','Parameters':[{'S':'%s'}]}", text, key);
}

/* ---- Requests ---- */

static const char *draw_item(struct draft *draft)
{
    static const char *const operations[] = {"GetItem", "PutItem", "UpdateItem", "DeleteItem"};
    enum verb verb = pick(draft, 4);
    draft->operation = operations[verb];
    return TEXT("{%s%s}", item_members(draft, verb, pick(draft, SORT_KEYS)),
                verb == GET ? "" : ",'ReturnValues':'ALL_OLD'");
}

static const char *draw_batch(struct draft *draft)
{
    bool writes = pick(draft, 2);
    const char *groups = "";
    draft->operation = writes ? "BatchWriteItem" : "BatchGetItem";
    for (uint32_t first = pick(draft, 3), i = first; i < 3 && (i == first || pick(draft, 2)); i++) {
        const char *list = "";
        for (uint32_t sort = pick(draft, 2); sort < 2 && draft->touch_count < TOUCHES_MAX; sort++) {
            const char *key = touch(draft, tables[i], any_key(draft), false);
            list = TEXT("%s%s%s", list, *list ? "," : "",
                        !writes ? key_json(draft, key, sort)
                        : pick(draft, 4)
                            ? TEXT("{'PutRequest':{'Item':%s}}", item_json(draft, key, sort))
                            : TEXT("{'DeleteRequest':{'Key':%s}}", key_json(draft, key, sort)));
        }
        if (*list)
            groups = TEXT("%s%s'%s':%s[%s]%s", groups, *groups ? "," : "", tables[i],
                          writes ? "" : "{'Keys':", list, writes ? "" : "}");
    }
    return TEXT("{'RequestItems':{%s}}", groups);
}

static const char *draw_transaction(struct draft *draft)
{
    static const char *const members[] = {"Get", "Put", "Update", "Delete", "ConditionCheck"};
    bool writes = pick(draft, 2);
    const char *list = "";
    draft->operation = writes ? "TransactWriteItems" : "TransactGetItems";
    for (uint32_t sort = pick(draft, 3); sort < 3; sort++) {
        enum verb verb = writes ? PUT + pick(draft, 4) : GET;
        list = TEXT("%s%s{'%s':{%s}}", list, *list ? "," : "", members[verb],
                    item_members(draft, verb, sort));
    }
    return TEXT("{'TransactItems':[%s]}", list);
}

static const char *draw_query(struct draft *draft)
{
    static const char *const forms[][2] = {{"", "pk"},
                                           {",'IndexName':'by-n'", "pk"},
                                           {",'IndexName':'by-copy'", "copy"},
                                           {",'IndexName':'by-kind'", "kind"}};
    uint32_t form = pick(draft, 4);
    const char *table = any_table(draft);
    const char *key = touch(draft, table, form == 3 ? "any" : any_key(draft), false);
    const char *start = form == 0 && pick(draft, 2)
                            ? TEXT(",'ExclusiveStartKey':%s", key_json(draft, any_key(draft), 1))
                            : "";
    const char *condition =
        pick(draft, 4) ? TEXT("'KeyConditionExpression':'#k = :k','ExpressionAttributeNames':"
                              "{'#k':'%s'},'ExpressionAttributeValues':{':k':{'S':'%s'}}",
                              forms[form][1], key)
                       : TEXT("'KeyConditions':{'%s':{'ComparisonOperator':'EQ',"
                              "'AttributeValueList':[{'S':'%s'}]}}",
                              forms[form][1], key);
    draft->operation = "Query";
    return TEXT("{'TableName':'%s'%s%s,%s,'ScanIndexForward':%s}", table, forms[form][0], start,
                condition, pick(draft, 2) ? "true" : "false");
}

/* Requests that name no partition, however they try to look as if they did. */
static const char *draw_whole(struct draft *draft)
{
    const char *table = any_table(draft), *own = TEXT("%s#0", tenants[draft->tenant]);
    const char *const requests[][2] = {
        {"Scan", TEXT("{'TableName':'%s','IndexName':'by-copy'}", table)},
        {"Scan", TEXT("{'TableName':'%s','ExclusiveStartKey':%s}", table, key_json(draft, own, 0))},
        {"Scan", TEXT("{'TableName':'%s','FilterExpression':'NOT pk = :k',"
                      "'ExpressionAttributeValues':{':k':{'S':'%s'}}}",
                      table, own)},
        {"DeleteTable", TEXT("{'TableName':'%s'}", table)},
        {"DeleteResourcePolicy", "{'ResourceArn':'" TABLE_ARN "notes'}"},
        {"CreateBackup", TEXT("{'TableName':'%s','BackupName':'all'}", table)},
        {"RestoreTableToPointInTime", TEXT("{'SourceTableName':'%s','TargetTableName':'orders2',"
                                           "'UseLatestRestorableTime':true}",
                                           table)},
        {"ExportTableToPointInTime",
         TEXT("{'TableArn':'" TABLE_ARN "%s','S3Bucket':'bkt'}", table)},
        {"SearchVectors",
         TEXT("{'TableName':'%s','IndexName':'near','SearchVector':[{'N':'1'}],'TopK':1}", table)},
        {"ListStreams", TEXT("{'TableName':'%s'}", table)},
        {"DescribeStream", TEXT("{'StreamArn':'%s'}", stream_arn)},
        {"GetShardIterator", TEXT("{'StreamArn':'%s','ShardId':'%s','ShardIteratorType':'LATEST'}",
                                  stream_arn, shard_id)},
        {"GetRecords", TEXT("{'ShardIterator':'%s'}", iterator)},
    };
    uint32_t at = pick(draft, array_len(requests));
    touch(draft, table, NULL, false);
    draft->operation = requests[at][0];
    return requests[at][1];
}

static const char *draw_select(struct draft *draft)
{
    const char *table = any_table(draft), *a = any_key(draft), *b = any_key(draft);
    while (strcmp(a, b) == 0) /* ranges must not overlap */
        b = any_key(draft);
    const struct {
        const char *rest, *first, *second;
    } forms[] = {
        {TEXT(" WHERE pk = ^%s^", a), a, NULL},
        {TEXT(" WHERE pk = ^%s^ AND (n > 0 OR `copy` = ^%s^)", a, b), a, NULL},
        {TEXT(" WHERE pk IN [^%s^, ^%s^]", a, b), a, b},
        {TEXT(" WHERE (pk = ^%s^ AND sk = 0) OR (pk = ^%s^ AND sk = 1)", a, b), a, b},
        {TEXT(".`by-copy` WHERE `copy` = ^%s^", a), a, NULL},
        {TEXT(".`by-n` WHERE pk = ^%s^", a), a, NULL},
        {TEXT(".`by-kind` WHERE kind = ^any^ AND pk = ^%s^", a), "any", NULL},
        {TEXT(".`by-copy` WHERE pk = ^%s^", a), NULL, NULL},
        {TEXT(" WHERE pk = ^%s^ OR n > 0", a), NULL, NULL},
        {TEXT(" WHERE NOT pk = ^%s^", a), NULL, NULL},
        {TEXT(" WHERE begins_with(pk, ^%s^)", a), NULL, NULL},
    };
    uint32_t at = pick(draft, array_len(forms));
    touch(draft, table, forms[at].first, false);
    if (forms[at].second)
        touch(draft, table, forms[at].second, false);
    draft->operation = "ExecuteStatement";
    return TEXT("{'Statement':'SELECT * FROM %s%s'}", table, forms[at].rest);
}

static const char *draw_statements(struct draft *draft)
{
    static const char *const operations[] = {"ExecuteStatement", "BatchExecuteStatement",
                                             "ExecuteTransaction"};
    uint32_t form = pick(draft, 3);
    bool writes = pick(draft, 3);
    const char *list = "";
    draft->operation = operations[form];
    for (uint32_t sort = form == 0 ? 2 : pick(draft, 3); sort < 3; sort++)
        list =
            TEXT("%s%s%s", list, *list ? "," : "",
                 item_statement(draft, writes ? PUT + pick(draft, form == 2 ? 4 : 3) : GET, sort));
    return form == 0 ? list : TEXT("{'%sStatements':[%s]}", form == 2 ? "Transact" : "", list);
}

/* ---- The run ---- */

static const char *prepare(const char *operation, const char *json)
{
    return signed_expect(&f, 0, NULL, NULL, operation, json, "");
}

#define INDEX(name, key)                                                                           \
    "{'IndexName':'" name "','Projection':{'ProjectionType':'ALL'},'KeySchema':[" key "]}"
#define KEY(name, type) "{'AttributeName':'" name "','KeyType':'" type "'}"
#define DEFINE(name, type) "{'AttributeName':'" name "','AttributeType':'" type "'}"

static void make_tables(struct draft *draft)
{
    static const char definitions[] = DEFINE("pk", "S") "," DEFINE("sk", "N") "," DEFINE(
        "n", "N") "," DEFINE("copy", "S") "," DEFINE("kind", "S");
    for (size_t i = 0; i < array_len(tables); i++) {
        prepare("CreateTable",
                TEXT("{'TableName':'%s','BillingMode':'PAY_PER_REQUEST','KeySchema':[%s,%s],"
                     "'AttributeDefinitions':[%s],'LocalSecondaryIndexes':[%s],"
                     "'GlobalSecondaryIndexes':[%s,%s],'StreamSpecification':{'StreamEnabled':"
                     "true,'StreamViewType':'NEW_AND_OLD_IMAGES'}}",
                     tables[i], KEY("pk", "HASH"), KEY("sk", "RANGE"), definitions,
                     INDEX("by-n", KEY("pk", "HASH") "," KEY("n", "RANGE")),
                     INDEX("by-copy", KEY("copy", "HASH")), INDEX("by-kind", KEY("kind", "HASH"))));
        for (uint32_t j = 0; j < TENANTS * PARTITIONS * SORT_KEYS; j++) {
            const char *key = TEXT("%s#%u", tenants[j % TENANTS], j / TENANTS % PARTITIONS);
            prepare("PutItem", TEXT("{'TableName':'%s','Item':%s}", tables[i],
                                    item_json(draft, key, j / (TENANTS * PARTITIONS))));
        }
    }
    prepare("PutResourcePolicy",
            put_policy_of(&draft->arena, TABLE_ARN "notes", policy_of_notes, ""));
    stream_arn = answer_text(&draft->arena, prepare("DescribeTable", "{'TableName':'orders'}"),
                             "LatestStreamArn");
    shard_id =
        answer_text(&draft->arena,
                    prepare("DescribeStream", TEXT("{'StreamArn':'%s'}", stream_arn)), "ShardId");
    iterator = answer_text(&draft->arena,
                           prepare("GetShardIterator", TEXT("{'StreamArn':'%s','ShardId':'%s',"
                                                            "'ShardIteratorType':'TRIM_HORIZON'}",
                                                            stream_arn, shard_id)),
                           "ShardIterator");
}

/* A checksum of each tenant's rows in the store, with their versions. */
static void sum_rows(uint32_t ret[TENANTS])
{
    static const uint8_t begin = KEYSPACE_ITEM, end = KEYSPACE_ITEM + 1;
    static const char *const marks[TENANTS] = {"t1#", "t10#", "t*#"};
    const struct store_read read = {.range = true,
                                    .begin = bytes_make(&begin, 1),
                                    .end = bytes_make(&end, 1),
                                    .rows_max = 1000,
                                    .bytes_max = UINT64_MAX};
    struct store_rows rows;
    assert_int_equal(f.nodes[0].store->ops->read(f.nodes[0].store, &read, &rows), STORE_OK);
    memset(ret, 0, TENANTS * sizeof(*ret));
    for (uint32_t i = 0; i < rows.count; i++) {
        uint32_t owner = 0;
        while (!memmem(rows.at[i].key.at, rows.at[i].key.len, marks[owner], strlen(marks[owner])))
            assert_in_range(++owner, 1, TENANTS - 1);
        ret[owner] = crc32c(crc32c(ret[owner], rows.at[i].key), rows.at[i].value);
    }
}

struct tally {
    uint32_t allowed[OP_KIND_COUNT], denied[OP_KIND_COUNT];
    uint32_t allowed_count, showed_items, changed_items;
    uint32_t sums[TENANTS];
};

static void judge(struct draft *draft, const char *request, const char *answer, struct tally *tally)
{
    uint32_t forbidden = 0, refused = 0, sums[TENANTS];
    for (uint32_t i = 0; i < draft->touch_count; i++)
        forbidden += !plainly_allows(draft, &draft->touches[i]);
    for (const char *at = answer; (at = strstr(at, "AccessDenied")) != NULL; at++)
        refused++;
    bool one_by_one = strcmp(draft->operation, "BatchExecuteStatement") == 0;
    const char *wrong = refused != (one_by_one ? forbidden : forbidden > 0) ? "the verdict" : NULL;
    sum_rows(sums);
    for (uint32_t other = 0; other < TENANTS; other++) {
        bool shown = strstr(answer, TEXT("%s#", tenants[other])) != NULL;
        bool changed = sums[other] != tally->sums[other];
        tally->showed_items += shown;
        tally->changed_items += changed;
        tally->sums[other] = sums[other];
        if (other != draft->tenant && (shown || changed))
            wrong = "another tenant's item";
    }
    if (wrong)
        fail_msg("%s: %s sent %s %s\n  %s", wrong, tenants[draft->tenant], draft->operation,
                 request, answer);
    (forbidden > 0 ? tally->denied : tally->allowed)[op_find(bytes_text(draft->operation))]++;
    tally->allowed_count += forbidden == 0;
}

static uint64_t setting(const char *variable, uint64_t otherwise)
{
    const char *text = getenv(variable);
    return text ? strtoull(text, NULL, 10) : otherwise;
}

static void a_tenant_touches_only_its_own_keys(void **state)
{
    (void)state;
    static const char *(*const draws[])(struct draft *) = {
        draw_item,  draw_item,   draw_batch,      draw_transaction, draw_query,
        draw_whole, draw_select, draw_statements, draw_statements};
    uint64_t count = setting("TIDEMARK_REQUESTS", 2000);
    struct rng rng;
    rng_init(&rng, setting("TIDEMARK_SEED", 1));
    fixture_init(&f, 1);
    struct users *users = users_of(users_file);
    struct draft lasting = {.rng = &rng};
    struct tally tally = {0};
    make_tables(&lasting);
    sum_rows(tally.sums);
    for (uint64_t i = 0; i < count; i++) {
        struct draft draft = {.rng = &rng, .tenant = (uint32_t)rng_below(&rng, TENANTS)};
        const char *request = draws[pick(&draft, array_len(draws))](&draft);
        judge(&draft, request,
              signed_call(&f, 0, users, access_keys[draft.tenant], draft.operation, request),
              &tally);
        arena_deinit(&draft.arena);
    }
    print_message("%u of %u requests allowed; %u showed items, %u changed items\n",
                  tally.allowed_count, (unsigned)count, tally.showed_items, tally.changed_items);
    assert_in_range(tally.allowed_count, count / 4, count * 3 / 4);
    assert_true(tally.showed_items > count / 8 && tally.changed_items > count / 12);
    for (enum op_kind kind = 0; kind < OP_KIND_COUNT; kind++) {
        bool on_keys = op_shape(kind) == OP_SHAPE_KEYS || op_shape(kind) == OP_SHAPE_TRANSACTION ||
                       op_shape(kind) == OP_SHAPE_STATEMENT || kind == OP_QUERY;
        if (on_keys && (tally.allowed[kind] < count / 400 || tally.denied[kind] < count / 400))
            fail_msg("%s: %u allowed, %u denied", op_name(kind), tally.allowed[kind],
                     tally.denied[kind]);
    }
    arena_deinit(&lasting.arena);
    users_free(users);
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_tenant_touches_only_its_own_keys)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
