/* SPDX-License-Identifier: Apache-2.0 */
/* Resource policies, and the actions, resources and condition keys of each kind of request, as
 * signed requests to a Region. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/base/check.h"
#include "tests/lib/signed_call.h"

#define ARN TABLE_ARN "tbl"
#define RESOURCE "{'ResourceArn':'" ARN "'}"
#define USER_ARN "arn:aws:iam::000000000000:user/u"
#define ANY "'Action':'dynamodb:*','Resource':'*'"
#define ALLOW_ALL "{'Effect':'Allow'," ANY "}"
#define FOR_USER(effect, action)                                                                   \
    "{'Effect':'" effect "','Principal':{'AWS':'" USER_ARN "'},'Action':'dynamodb:" action         \
    "','Resource':['" ARN "','" ARN "/*']}"
#define CREATE(name, more)                                                                         \
    "{'TableName':'" name "','BillingMode':'PAY_PER_REQUEST','KeySchema':[{'AttributeName':'pk',"  \
    "'KeyType':'HASH'}],'AttributeDefinitions':[{'AttributeName':'pk','AttributeType':" more "}"
#define INVALID "One or more parameter values were invalid: "
#define DENIED "AccessDeniedException"

static struct fixture f;
static struct arena arena;

static const char *call(const char *operation, const char *json, const char *part)
{
    return signed_expect(&f, 0, NULL, NULL, operation, json, part);
}

/* As the user u, whose identity policy has these statements. */
static const char *call_as(const char *statements, const char *operation, const char *json,
                           const char *part)
{
    struct users *users = users_of(
        text_of(&arena,
                "{'Users':[{'UserName':'u','AccessKeys':[{'AccessKeyId':'K','SecretAccessKey':"
                "'secret of K'}],'Policies':[{'Version':'2012-10-17','Statement':[%s]}]}]}",
                statements));
    const char *answer = signed_expect(&f, 0, users, "K", operation, json, part);
    users_free(users);
    return answer;
}

static const char *attach(const char *arn, const char *statements, const char *more,
                          const char *part)
{
    return call("PutResourcePolicy", put_policy_of(&arena, arn, statements, more), part);
}

static int setup(void **state)
{
    (void)state;
    fixture_init(&f, 2);
    call("CreateTable",
         CREATE("tbl", "'S'},{'AttributeName':'g','AttributeType':'N'},{'AttributeName':'h',"
                       "'AttributeType':'B'}],'GlobalSecondaryIndexes':[{'IndexName':'two',"
                       "'KeySchema':[{'AttributeName':'g','KeyType':'HASH'},{'AttributeName':'h',"
                       "'KeyType':'HASH'}],'Projection':{'ProjectionType':'ALL'}}],"
                       "'StreamSpecification':{'StreamEnabled':true,'StreamViewType':"
                       "'NEW_AND_OLD_IMAGES'},'Tags':[{'Key':'team','Value':'shop'}]"),
         "");
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    fixture_deinit(&f);
    arena_deinit(&arena);
    arena_init(&arena);
    return 0;
}

/* ---- Resource policies ---- */

static void a_policy_has_revisions(void **state)
{
    (void)state;
    call("GetResourcePolicy", RESOURCE,
         "PolicyNotFoundException','message':'Resource-based policy not found for the provided "
         "ResourceArn: " ARN "'");
    assert_string_equal(call("DeleteResourcePolicy", RESOURCE, ""), "{}");
    attach(ARN, FOR_USER("Allow", "*"), ",'ExpectedRevisionId':'1'", "has no associated policy.");
    const char *first =
        attach(ARN, FOR_USER("Allow", "*"), ",'ExpectedRevisionId':'NO_POLICY'", "");
    assert_string_equal(attach(ARN, " " FOR_USER("Allow", "*"), "", ""), first);
    attach(ARN, FOR_USER("Deny", "*"), ",'ExpectedRevisionId':'NO_POLICY'", "expecting none");
    attach(ARN, FOR_USER("Deny", "*"), ",'ExpectedRevisionId':'1'", "PolicyNotFoundException");
    const char *expected =
        text_of(&arena, ",'ExpectedRevisionId':'%s'", answer_text(&arena, first, "RevisionId"));
    const char *second = attach(ARN, FOR_USER("Deny", "Scan"), expected, "");
    assert_string_not_equal(second, first);
    call("DeleteResourcePolicy", text_of(&arena, "{'ResourceArn':'" ARN "'%s}", expected),
         "but the policy associated to target table tbl has revision id");

    f.nodes[0].disk_full = true;
    attach(ARN, FOR_USER("Deny", "Query"), "", "InternalServerError");
    f.nodes[0].disk_full = false;
    fixture_restart(&f, 0);
    call("GetResourcePolicy", RESOURCE,
         "{'Policy':'{`Version`:`2012-10-17`,`Statement`:[{`Effect`:`Deny`,`Principal`:");
    call("GetResourcePolicy", RESOURCE, second + 1);
    assert_string_equal(call("DeleteResourcePolicy", RESOURCE, ""), second);
    call("GetResourcePolicy", RESOURCE, "PolicyNotFoundException");
}

#define OPEN(condition) "{'Effect':'Allow','Principal':'*'," ANY ",'Condition':{" condition "}}"
#define UNBOUNDED                                                                                  \
    "'Resource-based policy grants unbounded access in one or more elements. Please revise the "   \
    "policy to ensure least-privilege form of access'"

static void wrong_policies_are_refused(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"{", INVALID "Invalid policy document: This policy contains invalid Json'"},
        {"", INVALID "Invalid policy document: Could not parse the policy: Statement is empty!'"},
        {ALLOW_ALL, "Invalid policy document: Missing required field Principal'"},
        {"{'Effect':'Deny','Principal':'*','Action':'s3:*'}", "inconsistent with specified vendor"},
        {"{'Sid':'a','Effect':'Deny','Principal':'*'," ANY "},"
         "{'Sid':'a','Effect':'Deny','Principal':'*'," ANY "}",
         "The Statement Ids in the policy are not unique'"},
        {OPEN("'Like':{}"), "Statement[0].Condition.Like: There is no such condition operator"},
        {OPEN(""), UNBOUNDED},
        {OPEN("'StringEquals':{'aws:RequestedRegion':'us-east-1'}"), UNBOUNDED},
        {OPEN("'ArnLike':{'aws:PrincipalArn':'arn:aws:iam::*:role/a'}"), UNBOUNDED},
        {OPEN("'StringEqualsIfExists':{'aws:SourceVpc':'vpc-1'}"), UNBOUNDED},
        {"{'Effect':'Allow','NotPrincipal':{'AWS':'" USER_ARN "'}," ANY "}", UNBOUNDED},
        {OPEN("'ArnLike':{'aws:PrincipalArn':'arn:aws:iam::000000000000:role/*'}"), ""},
    };
    for (size_t i = 0; i < array_len(cases); i++)
        attach(ARN, cases[i][0], "", cases[i][1]);
    const char *statement = FOR_USER("Allow", "*");
    int room = 20480 - (int)strlen("{'Version':'2012-10-17','Statement':[]}");
    attach(ARN, text_of(&arena, "%*s", room, statement), "", "");
    attach(ARN, text_of(&arena, "%*s", room + 1, statement), "",
           INVALID "Maximum policy size of 20480 bytes exceeded'");
    attach(ARN "/index/two", statement, "", "only table or stream is accepted");
    attach(TABLE_ARN "none", statement, "", "ResourceNotFoundException");
    attach(ARN "/stream/2020-01-01T00:00:00.000", statement, "", "ResourceNotFoundException");
}

#define NOTHING "{'Effect':'Allow','Action':'s3:*','Resource':'*'}"
#define QUERY_INDEX                                                                                \
    "{'TableName':'tbl','IndexName':'two','KeyConditionExpression':'g = :g AND h = :h',"           \
    "'ExpressionAttributeValues':{':g':{'N':'7.0'},':h':{'B':'AQI='}}}"

static void each_resource_has_its_own_policy(void **state)
{
    (void)state;
    const char *stream =
        answer_text(&arena, call("DescribeTable", "{'TableName':'tbl'}", ""), "LatestStreamArn");
    const char *describe = text_of(&arena, "{'StreamArn':'%s'}", stream);
    attach(ARN, FOR_USER("Allow", "*"), "", "");
    call_as(NOTHING, "Query", QUERY_INDEX, "");
    call_as(NOTHING, "DescribeStream", describe, DENIED);
    attach(stream, FOR_USER("Deny", "DescribeStream"), "", "");
    call("GetResourcePolicy", RESOURCE, "Allow");
    call("GetResourcePolicy", text_of(&arena, "{'ResourceArn':'%s'}", stream), "Deny");

    assert_int_equal(fixture_do(&f, 0, fixture_replica(&f, "tbl", true, "eu-west-1")), API_OK);
    fixture_advance(&f, 1000);
    signed_expect(&f, 1, NULL, NULL, "GetResourcePolicy",
                  "{'ResourceArn':'arn:aws:dynamodb:eu-west-1:000000000000:table/tbl'}",
                  "PolicyNotFoundException");
    assert_int_equal(fixture_do(&f, 0, fixture_replica(&f, "tbl", false, "eu-west-1")), API_OK);
    fixture_advance(&f, 2000);
    call("DeleteTable", "{'TableName':'tbl'}", "");
    call("CreateTable", CREATE("tbl", "'S'}]"), "");
    call("GetResourcePolicy", RESOURCE, "PolicyNotFoundException");
    call_as(ALLOW_ALL, "DescribeStream", describe, "an explicit deny in a resource-based policy'");
}

#define LOCKED_OUT "The new resource policy will not allow you to update the resource policy in the"
#define CREATE_WITH(action)                                                                        \
    CREATE("new", "'S'}],'ResourcePolicy':'{`Statement`:{`Effect`:`Deny`,`Principal`:`*`,"         \
                  "`Action`:`dynamodb:" action "`,`Resource`:`*`}}'")

static void a_caller_does_not_lock_itself_out_by_mistake(void **state)
{
    (void)state;
    const char *locks = FOR_USER("Deny", "Put*");
    call_as(ALLOW_ALL, "PutResourcePolicy", put_policy_of(&arena, ARN, locks, ""), LOCKED_OUT);
    call_as(ALLOW_ALL, "PutResourcePolicy",
            put_policy_of(&arena, ARN, locks, ",'ConfirmRemoveSelfResourceAccess':true"), "");
    call_as(ALLOW_ALL, "PutResourcePolicy", put_policy_of(&arena, ARN, locks, ""),
            "with an explicit deny in a resource-based policy");
    call("PutItem", "{'TableName':'tbl','Item':{'pk':{'S':'without --auth'}}}", "");
    call_as(ALLOW_ALL, "CreateTable", CREATE_WITH("*"), LOCKED_OUT);
    call_as(ALLOW_ALL, "CreateTable", CREATE_WITH("Scan"), "");
    call_as(ALLOW_ALL, "Scan", "{'TableName':'new'}", DENIED);
}

/* ---- Actions and resources ---- */

#define KEY "'TableName':'tbl','Key':{'pk':{'S':'a'}}"
#define ON_TABLE " on resource: " ARN " "
#define EXISTS ",'ConditionExpression':'attribute_not_exists(c)'"
#define SELECT_A "'Statement':'SELECT p FROM tbl WHERE pk = ^a^'"
#define TAGGING "'Tags':[{'Key':'k','Value':'v'}]"
#define REPLICA(verb)                                                                              \
    "{'TableName':'tbl','ReplicaUpdates':[{'" verb "':{'RegionName':'eu-west-1'}}]}"
#define IN_EUROPE " on resource: arn:aws:dynamodb:eu-west-1:000000000000:table/tbl "

/* Everything but the one action is allowed. */
static void requests_need_their_actions(void **state)
{
    (void)state;
    static const char *const cases[][4] = {
        {"GetItem", "{" KEY "}", "GetItem", ON_TABLE},
        {"GetItem", "{'TableName':'none','Key':{'pk':{'S':'a'}}}", "GetItem", " on resource: "},
        {"Query", QUERY_INDEX, "Query", " on resource: " ARN "/index/two "},
        {"BatchWriteItem", "{'RequestItems':{'tbl':[{'DeleteRequest':{'Key':{'pk':{'S':'a'}}}}]}}",
         "BatchWriteItem", ON_TABLE},
        {"TransactGetItems", "{'TransactItems':[{'Get':{" KEY "}}]}", "GetItem", ON_TABLE},
        {"TransactWriteItems", "{'TransactItems':[{'Delete':{" KEY "}}]}", "DeleteItem", ON_TABLE},
        {"TransactWriteItems", "{'TransactItems':[{'ConditionCheck':{" KEY EXISTS "}}]}",
         "ConditionCheckItem", ON_TABLE},
        {"ExecuteStatement", "{" SELECT_A "}", "PartiQLSelect", ON_TABLE},
        {"ExecuteStatement", "{'Statement':'INSERT INTO tbl VALUE {^pk^:^a^}'}", "PartiQLInsert",
         ON_TABLE},
        {"BatchExecuteStatement",
         "{'Statements':[{'Statement':'UPDATE tbl SET c=1 WHERE pk=^a^'}]}", "PartiQLUpdate",
         ON_TABLE},
        {"ExecuteTransaction",
         "{'TransactStatements':[{'Statement':'DELETE FROM tbl WHERE pk=^a^'}]}", "PartiQLDelete",
         ON_TABLE},
        {"SearchVectors",
         "{'TableName':'tbl','IndexName':'near','SearchVector':[{'N':'1'}],'TopK':1}",
         "SearchVectors", " on resource: " ARN "/index/near "},
        {"DescribeTable", "{'TableName':'" ARN "'}", "DescribeTable", ON_TABLE},
        {"ListTables", "{}", "ListTables", " on resource: " TABLE_ARN "* "},
        {"ListStreams", "{'TableName':'tbl'}", "ListStreams", " on resource: " ARN "/stream/* "},
        {"DescribeLimits", "{}", "DescribeLimits", " because"},
        {"ListTagsOfResource", RESOURCE, "ListTagsOfResource", ON_TABLE},
        {"CreateTable", CREATE("tbl", "'S'}]," TAGGING), "TagResource", ON_TABLE},
        {"CreateTable", CREATE_WITH("Scan"), "PutResourcePolicy", " on resource: "},
        {"UpdateTable", REPLICA("Create"), "CreateTableReplica", IN_EUROPE},
        {"UpdateTable", REPLICA("Create"), "Scan", IN_EUROPE},
        {"UpdateTable", REPLICA("Delete"), "DeleteTableReplica", IN_EUROPE},
    };
    for (size_t i = 0; i < array_len(cases); i++)
        call_as(
            text_of(&arena, "{'Effect':'Allow','NotAction':'dynamodb:%s','Resource':'*'}",
                    cases[i][2]),
            cases[i][0], cases[i][1],
            text_of(&arena, "not authorized to perform: dynamodb:%s%s", cases[i][2], cases[i][3]));
    call_as(ALLOW_ALL ",{'Effect':'Deny'," ANY
                      ",'Condition':{'StringEquals':{'aws:RequestedRegion':'eu-west-1'}}}",
            "UpdateTable", REPLICA("Create"), "dynamodb:CreateTable" IN_EUROPE);
    call_as(NOTHING, "GetItem", "{" KEY "}",
            "User: " USER_ARN " is not authorized to perform: dynamodb:GetItem" ON_TABLE
            "because no identity-based policy allows the dynamodb:GetItem action'");
    call_as(ALLOW_ALL ",{'Effect':'Deny'," ANY "}", "GetItem", "{" KEY "}",
            ON_TABLE "with an explicit deny in an identity-based policy'");
}

/* ---- Condition keys ---- */

#define VALUE ",'ExpressionAttributeValues':{':v':{'S':'a'}}"
#define ON_FAILURE EXISTS ",'ReturnValuesOnConditionCheckFailure':'ALL_OLD'"

static const struct {
    const char *operation, *request, *key;
    const char *values; /* all of them; NULL: the request does not have the key */
} key_cases[] = {
    {"GetItem", "{" KEY "}", "dynamodb:LeadingKeys", "a"},
    {"BatchGetItem", "{'RequestItems':{'tbl':{'Keys':[{'pk':{'S':'a'}},{'pk':{'S':'b'}}]}}}",
     "dynamodb:LeadingKeys", "a b"},
    {"Query", "{'TableName':'tbl','KeyConditionExpression':':v = pk'" VALUE "}",
     "dynamodb:FirstPartitionKeyValues", "a"},
    {"Scan", "{'TableName':'tbl'}", "dynamodb:LeadingKeys", NULL},
    {"Query", QUERY_INDEX, "dynamodb:LeadingKeys", "7"},
    {"Query", QUERY_INDEX, "dynamodb:SecondPartitionKeyValues", "AQI="},
    {"Query", QUERY_INDEX, "dynamodb:ThirdPartitionKeyValues", NULL},
    {"Query", QUERY_INDEX, "dynamodb:FourthPartitionKeyValues", NULL},
    {"Query", QUERY_INDEX, "dynamodb:Attributes", "g h"},
    {"PutItem", "{'TableName':'tbl','Item':{'pk':{'S':'a'},'x':{'M':{'y':{'S':''}}}}" EXISTS "}",
     "dynamodb:Attributes", "pk x c"},
    {"UpdateItem",
     "{" KEY ",'UpdateExpression':'SET #u = if_not_exists(r.s, :v) REMOVE z'" VALUE
     ",'ExpressionAttributeNames':{'#u':'u'}}",
     "dynamodb:Attributes", "pk u r z"},
    {"Scan", "{'TableName':'tbl','FilterExpression':'size(f) > o','ProjectionExpression':'p[1]'}",
     "dynamodb:Attributes", "f o p"},
    {"GetItem", "{" KEY ",'AttributesToGet':['l']}", "dynamodb:Attributes", "pk l"},
    {"GetItem", "{" KEY "}", "dynamodb:Select", "ALL_ATTRIBUTES"},
    {"GetItem", "{" KEY ",'ProjectionExpression':'p'}", "dynamodb:Select", "SPECIFIC_ATTRIBUTES"},
    {"Query", QUERY_INDEX, "dynamodb:Select", "ALL_PROJECTED_ATTRIBUTES"},
    {"Scan", "{'TableName':'tbl','Select':'COUNT'}", "dynamodb:Select", "COUNT"},
    {"UpdateItem", "{" KEY "}", "dynamodb:ReturnValues", "NONE"},
    {"UpdateItem", "{" KEY ",'ReturnValues':'UPDATED_NEW'}", "dynamodb:ReturnValues",
     "UPDATED_NEW"},
    {"DeleteItem", "{" KEY ON_FAILURE "}", "dynamodb:ReturnValues", "ALL_OLD"},
    {"GetItem", "{" KEY "}", "dynamodb:ReturnConsumedCapacity", "NONE"},
    {"TransactGetItems", "{'TransactItems':[{'Get':{" KEY "}}],'ReturnConsumedCapacity':'TOTAL'}",
     "dynamodb:ReturnConsumedCapacity", "TOTAL"},
    {"TransactWriteItems", "{'TransactItems':[{'Delete':{" KEY "}}]}",
     "dynamodb:EnclosingOperation", "TransactWriteItems"},
    {"DeleteItem", "{" KEY "}", "dynamodb:EnclosingOperation", NULL},
    {"Scan", "{'TableName':'tbl'}", "dynamodb:FullTableScan", NULL},
    {"ExecuteStatement", "{" SELECT_A "}", "dynamodb:FullTableScan", "false"},
    {"ExecuteStatement", "{'Statement':'SELECT * FROM tbl WHERE pk > ^a^'}",
     "dynamodb:FullTableScan", "true"},
    {"ExecuteStatement", "{" SELECT_A "}", "dynamodb:LeadingKeys", "a"},
    {"ExecuteStatement", "{" SELECT_A "}", "dynamodb:Attributes", "pk p"},
    {"ExecuteTransaction", "{'TransactStatements':[{" SELECT_A "}]}", "dynamodb:EnclosingOperation",
     "ExecuteTransaction"},
    {"Query", QUERY_INDEX, "aws:ResourceTag/team", "shop"},
    {"TagResource", "{'ResourceArn':'" ARN "'," TAGGING "}", "aws:RequestTag/k", "v"},
    {"UntagResource", "{'ResourceArn':'" ARN "','TagKeys':['k','l']}", "aws:TagKeys", "k l"},
    {"ListTables", "{}", "aws:SourceIp", "192.0.2.7"},
};

static void call_if(size_t index, const char *test, const char *operands, const char *part)
{
    call_as(text_of(&arena, "{'Effect':'Allow'," ANY ",'Condition':{'%s':{'%s':[%s]}}}", test,
                    key_cases[index].key, operands),
            key_cases[index].operation, key_cases[index].request, part);
}

static void requests_have_their_condition_keys(void **state)
{
    (void)state;
    for (size_t i = 0; i < array_len(key_cases); i++) {
        const char *all = "'none of them'";
        for (const char *at = key_cases[i].values; at && *at; at += strspn(at, " ")) {
            const char *one = text_of(&arena, "'%.*s'", (int)strcspn(at, " "), at);
            call_if(i, "ForAnyValue:StringEquals", one, "");
            all = text_of(&arena, "%s,%s", all, one);
            at += strcspn(at, " ");
        }
        call_if(i, "ForAllValues:StringEquals", all, "");
        call_if(i, "Null", "true", key_cases[i].values ? DENIED : "");
    }
}

/* AWS's recipe for hiding attributes. */
static void attributes_are_hidden_only_with_select_and_return_values(void **state)
{
    (void)state;
#define ATTRIBUTES                                                                                 \
    "{'Effect':'Allow'," ANY ",'Condition':{'ForAllValues:StringEquals':{'dynamodb:Attributes':"   \
    "['pk','c']}"
    const char *whole = ATTRIBUTES ",'StringEqualsIfExists':{'dynamodb:Select':"
                                   "'SPECIFIC_ATTRIBUTES','dynamodb:ReturnValues':['NONE',"
                                   "'UPDATED_NEW']}}}";
    call("PutItem", "{'TableName':'tbl','Item':{'pk':{'S':'a'},'c':{'S':'c'},'pin':{'S':'1'}}}",
         "");
    call_as(ATTRIBUTES "}}", "GetItem", "{" KEY "}", "pin");
    call_as(whole, "GetItem", "{" KEY "}", DENIED);
    call_as(whole, "GetItem", "{" KEY ",'ProjectionExpression':'pin'}", DENIED);
    call_as(whole, "GetItem", "{" KEY ",'ProjectionExpression':'c'}", "{'Item':{'c':{'S':'c'}}}");
    call_as(whole, "UpdateItem", "{" KEY ",'ReturnValues':'ALL_NEW'}", DENIED);
    call_as(whole, "UpdateItem", "{" KEY ON_FAILURE ",'ReturnValues':'UPDATED_NEW'}", DENIED);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

/* Otherwise a tenant's policy for all actions would let it search the items of all tenants. */
static void a_fine_grained_statement_allows_no_search(void **state)
{
    static const char search[] =
        "{'TableName':'tbl','IndexName':'near','SearchVector':[{'N':'1'}],'TopK':1}";
    (void)state;
    call_as("{'Effect':'Allow'," ANY
            ",'Condition':{'ForAllValues:StringEquals':{'dynamodb:LeadingKeys':'own'}}}",
            "SearchVectors", search, DENIED);
    call_as("{'Effect':'Allow'," ANY ",'Condition':{'StringEquals':{'aws:username':'u'}}}",
            "SearchVectors", search, "does not have the specified index");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_policy_has_revisions),
        TEST(wrong_policies_are_refused),
        TEST(each_resource_has_its_own_policy),
        TEST(a_caller_does_not_lock_itself_out_by_mistake),
        TEST(requests_need_their_actions),
        TEST(requests_have_their_condition_keys),
        TEST(a_fine_grained_statement_allows_no_search),
        TEST(attributes_are_hidden_only_with_select_and_return_values),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
