/* SPDX-License-Identifier: Apache-2.0 */
/* The members that expressions replaced, row by row: where each is accepted, what it does, and
 * AWS's refusals. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/lib/partiql_tables.h"

#define ONE VE "1 validation error detected: "
#define ONE_IPV ONE "One or more parameter values were invalid: "
#define MIXED(legacy, expressions)                                                                 \
    "Can not use both expression and non-expression parameters in the same request: "              \
    "Non-expression parameters: {" legacy "} Expression parameters: {" expressions "}"
#define X "`TableName`:`tbl`,`Key`:{`pk`:{`S`:`x`}}"
#define N(n) "{`N`:`" #n "`}"
#define S(text) "{`S`:`" text "`}"
#define SET "{`SS`:[`a`]}"
#define IS(name, operator, values)                                                                 \
    "`" name "`:{`ComparisonOperator`:`" operator"`,`AttributeValueList`:[" values "]}"
#define SCAN(name, operator, values)                                                               \
    "Scan {`TableName`:`tbl`,`ScanFilter`:{" IS(name, operator, values) "}}"
#define YES "~],Count:1,"
#define NO "~Count:0,"
#define EXPECT(members) "UpdateItem {" X ",`Expected`:{`n`:{" members "}}}"
#define CHANGE(name, members)                                                                      \
    "UpdateItem {" X ",`ReturnValues`:`UPDATED_NEW`,`AttributeUpdates`:{`" name "`:{" members "}}" \
    "}"
#define PK IS("pk", "EQ", S("a"))
#define QUERY(conditions)                                                                          \
    "Query {`TableName`:`rng`,`AttributesToGet`:[`sk`],`KeyConditions`:{" conditions "}}"
#define EITHER "{`n`:{`Value`:" N(4) "},`q`:{`Exists`:false}}"

static const struct row places[] = {
    {"GetItem {" X ",`AttributesToGet`:[`n`,`m.k`]}", "{Item:{n:5}}"},
    {"BatchGetItem {`RequestItems`:{`tbl`:{`Keys`:[{`pk`:" S("x") "}],`AttributesToGet`:[`n`]}}}",
     "~{tbl:[{n:5}]}"},
    {"Scan {`TableName`:`tbl`,`AttributesToGet`:[`n`]}", "~{Items:[{n:5}],"},
    {"GetItem {" X ",`AttributesToGet`:[`a`,`a`]}", IPV "Duplicate value in attribute name: a"},
    {"PutItem {`TableName`:`tbl`,`Item`:{`pk`:" S("x") "},`Expected`:" EITHER "}", FAILED},
    {"DeleteItem {" X ",`Expected`:" EITHER ",`ConditionalOperator`:`AND`}", FAILED},
    {"UpdateItem {" X ",`Expected`:" EITHER ",`ConditionalOperator`:`OR`}", "{}"},
    {"Query {`TableName`:`rng`,`KeyConditions`:{" PK "},`QueryFilter`:{" IS("a", "EQ", N(1)) "," IS(
         "h", "EQ", N(9)) "},`ConditionalOperator`:`OR`}",
     "~Count:2,"},
    {"Scan {`TableName`:`rng`,`ScanFilter`:{" IS("a", "EQ", N(1)) "," IS(
         "h", "EQ", N(9)) "},`ConditionalOperator`:`OR`}",
     "~Count:4,"},
    {"PutItem {`TableName`:`tbl`,`Item`:{},`Expected`:{},`ConditionExpression`:`a = b`}",
     ONE MIXED("Expected", "ConditionExpression")},
    {"UpdateItem {" X ",`AttributeUpdates`:{},`Expected`:{},`UpdateExpression`:`REMOVE a`}",
     ONE MIXED("AttributeUpdates, Expected", "UpdateExpression")},
    {"Scan {`TableName`:`tbl`,`ScanFilter`:{},`ProjectionExpression`:`a`}",
     VE MIXED("ScanFilter", "ProjectionExpression")},
    {"BatchGetItem "
     "{`RequestItems`:{`tbl`:{`Keys`:[{}],`AttributesToGet`:[`n`]},`rng`:{`Keys`:[{}],`"
     "ProjectionExpression`:`n`}}}",
     VE MIXED("AttributesToGet", "ProjectionExpression")},
    {"GetItem {" X ",`AttributesToGet`:[`n`],`ExpressionAttributeNames`:{`#n`:`n`}}",
     VE "ExpressionAttributeNames can only be specified when using expressions"},
};

static const struct row conditions[] = {
    {SCAN("ss", "EQ", "{`SS`:[`b`,`a`]}"), YES},
    {SCAN("t", "NE", "{`BOOL`:true}"), NO},
    {SCAN("n", "LT", N(5)), NO},
    {SCAN("n", "LE", N(5)), YES},
    {SCAN("s", "GT", S("i")), YES},
    {SCAN("n", "GE", N(6)), NO},
    {SCAN("n", "BETWEEN", N(5) "," N(6)), YES},
    {SCAN("s", "BEGINS_WITH", S("it")), YES},
    {SCAN("ss", "CONTAINS", S("a")), YES},
    {SCAN("s", "NOT_CONTAINS", S("t")), NO},
    {SCAN("n", "IN", N(1) "," N(5)), YES},
    {SCAN("z", "NULL", ""), NO},
    {SCAN("q", "NULL", ""), YES},
    {SCAN("z", "NOT_NULL", ""), YES},
    {SCAN("n", "BETWEEN", N(5)),
     IPV "Invalid number of argument(s) for the BETWEEN ComparisonOperator"},
    {SCAN("n", "EQ", N(5) "," N(6)), "~argument(s) for the EQ"},
    {SCAN("n", "IN", ""), "~argument(s) for the IN"},
    {SCAN("n", "NULL", N(5)), "~argument(s) for the NULL"},
    {SCAN("n", "BETWEEN", N(5) "," S("a")),
     IPV "AttributeValues inside AttributeValueList must be of same type"},
    {SCAN("n", "LT", SET), IPV "ComparisonOperator LT is not valid for SS AttributeValue type"},
    {SCAN("n", "BEGINS_WITH", N(5)), "~BEGINS_WITH is not valid for N"},
    {SCAN("n", "CONTAINS", SET), "~CONTAINS is not valid for SS"},
    {SCAN("n", "IN", SET), "~IN is not valid for SS"},
    {SCAN("n", "BETWEEN", N(6) "," N(5)), VE "The BETWEEN condition was provided a range where the "
                                             "lower bound is greater than the upper bound"},
};

static const struct row expectations[] = {
    {EXPECT("`Value`:" N(5)), "{}"},
    {EXPECT("`Exists`:true,`Value`:" N(4)), FAILED},
    {EXPECT("`Exists`:false"), FAILED},
    {EXPECT("`ComparisonOperator`:`GT`,`Value`:" N(4)), "{}"},
    {EXPECT("`ComparisonOperator`:`GT`,`AttributeValueList`:[" N(5) "]"), FAILED},
    {EXPECT("`ComparisonOperator`:`NULL`,`Exists`:true"),
     ONE_IPV "Exists and ComparisonOperator cannot be used together for Attribute: n"},
    {EXPECT("`ComparisonOperator`:`EQ`,`Value`:" N(4) ",`AttributeValueList`:[" N(4) "]"),
     ONE_IPV "Value and AttributeValueList cannot be used together for Attribute: n"},
    {EXPECT("`AttributeValueList`:[" N(4) "]"),
     ONE_IPV "AttributeValueList can only be used with a ComparisonOperator for Attribute: n"},
    {EXPECT("`ComparisonOperator`:`EQ`"), ONE_IPV
     "Value or AttributeValueList must be used with ComparisonOperator: EQ for Attribute: n"},
    {EXPECT("`Exists`:true"),
     ONE_IPV "Value must be provided when Exists is true for Attribute: n"},
    {EXPECT(""), ONE_IPV "Value must be provided when Exists is null for Attribute: n"},
    {EXPECT("`Exists`:false,`Value`:" N(4)),
     ONE_IPV "Value cannot be used when Exists is false for Attribute: n"},
};

static const struct row updates[] = {
    {CHANGE("n", "`Value`:" N(7)), "{Attributes:{n:7}}"},
    {CHANGE("n", "`Action`:`ADD`,`Value`:" N(2)), "{Attributes:{n:9}}"},
    {CHANGE("q", "`Action`:`ADD`,`Value`:" N(2)), "{Attributes:{q:2}}"},
    {CHANGE("ss", "`Action`:`DELETE`,`Value`:" SET), "{Attributes:{ss:{SS:[b]}}}"},
    {CHANGE("ss", "`Action`:`ADD`,`Value`:" SET), "{Attributes:{ss:{SS:[a,b]}}}"},
    {CHANGE("l", "`Action`:`ADD`,`Value`:{`L`:[" N(3) "]}"), "{Attributes:{l:[1,'a',[2],3]}}"},
    {CHANGE("n", "`Action`:`DELETE`"), "{}"},
    {SCAN("n", "NULL", ""), YES},
    {CHANGE("n", "`Action`:`PUT`"),
     ONE_IPV "Only DELETE action is allowed when no attribute value is specified"},
    {CHANGE("s", "`Action`:`ADD`,`Value`:" S("a")),
     ONE_IPV "ADD action is not supported for the type S"},
    {CHANGE("s", "`Action`:`DELETE`,`Value`:" S("a")),
     ONE_IPV "DELETE action with value is not supported for the type S"},
    {CHANGE("pk", "`Value`:" S("a")),
     IPV "Cannot update attribute pk. This attribute is part of the key"},
    {"UpdateItem {`TableName`:`tbl`,`Key`:{`pk`:" S("new") "},`ReturnValues`:`ALL_NEW`}",
     "{Attributes:{pk:'new'}}"},
};

static const struct row key_conditions[] = {
    {QUERY(PK "," IS("sk", "EQ", N(2))), "~[{sk:2}]"},
    {QUERY(PK "," IS("sk", "LT", N(2))), "~[{sk:1}]"},
    {QUERY(PK "," IS("sk", "LE", N(2))), "~[{sk:1},{sk:2}]"},
    {QUERY(PK "," IS("sk", "GT", N(2))), "~[{sk:3}]"},
    {QUERY(PK "," IS("sk", "GE", N(2))), "~[{sk:2},{sk:3}]"},
    {QUERY(PK "," IS("sk", "BETWEEN", N(0) "," N(1))), "~[{sk:1}]"},
    {"CreateTable "
     "{`TableName`:`texts`,`BillingMode`:`PAY_PER_REQUEST`,`AttributeDefinitions`:[{`AttributeName`"
     ":`pk`,`AttributeType`:`S`},{`AttributeName`:`sk`,`AttributeType`:`S`}]," KEY_SCHEMA("pk",
                                                                                          "sk") "}",
     "~TableDescription"},
    {"BATCH INSERT INTO texts VALUE {'pk': 'a', 'sk': 'ab'} | INSERT INTO texts VALUE {'pk': 'a', "
     "'sk': 'b'}",
     "{Responses:[{TableName:texts},{TableName:texts}]}"},
    {"Query {`TableName`:`texts`,`KeyConditions`:{" PK "," IS("sk", "BEGINS_WITH", S("a")) "}}",
     "~[{pk:'a',sk:'ab'}]"},
    {"Query {`TableName`:`rng`}", VE "Either the KeyConditions or KeyConditionExpression parameter "
                                     "must be specified in the request."},
    {QUERY(PK "," IS("sk", "EQ", N(2)) "," IS("a", "EQ", N(2))),
     VE "Conditions can be of length 1 or 2 only"},
    {QUERY(IS("pk", "GT", S("a"))), VE "Query key condition not supported"},
    {"Query {`TableName`:`tbl`,`KeyConditions`:{" PK "," IS("n", "EQ", N(2)) "}}",
     VE "Query key condition not supported"},
    {QUERY(IS("sk", "EQ", N(2))), VE "Query condition missed key schema element: pk"},
    {QUERY(PK "," IS("sk", "NE", N(2))),
     VE "Attempted conditional constraint is not an indexable operation"},
    {QUERY(IS("pk", "EQ", N(2))), IPV "Condition parameter type does not match schema type"},
    {"Query {`TableName`:`rng`,`KeyConditions`:{" PK "},`QueryFilter`:{" IS("sk", "EQ", N(1)) "}}",
     VE "QueryFilter can only contain non-primary key attributes: Primary key attribute: sk"},
};

TEST_OF_ROWS(places)
TEST_OF_ROWS(conditions)
TEST_OF_ROWS(expectations)
TEST_OF_ROWS(updates)
TEST_OF_ROWS(key_conditions)

int main(void)
{
    const struct CMUnitTest tests[] = {TEST(test_places), TEST(test_conditions),
                                       TEST(test_expectations), TEST(test_updates),
                                       TEST(test_key_conditions)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
