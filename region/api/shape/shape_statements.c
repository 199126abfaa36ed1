/* SPDX-License-Identifier: Apache-2.0 */
/* The requests of PartiQL's three operations, as shape_tables.c has the others. */

#include "region/api/shape/shape_parts.h"
#include "region/api/shape/statement_json.h"
#include "region/op/transact.h"

#define TEXT(name, high)                                                                           \
    static const struct shape name = {                                                             \
        .kind = SHAPE_STRING, .min_given = true, .min = 1, .max_given = true, .max = high}

static const struct shape flag = {.kind = SHAPE_BOOLEAN};
static const struct shape item_limit = {.kind = SHAPE_INTEGER, .min_given = true, .min = 1};
TEXT(statement_text, PARTIQL_LEN_MAX);
TEXT(page_token, STATEMENT_TOKEN_MAX);
TEXT(transaction_token, 36);
LIST_BOUNDED(parameters, api_shape_value, 1, 0);
ENUMERATION(on_failure, "ALL_OLD", "NONE");

MEMBERS(execute_members) = {{"Statement", &statement_text, true},
                            {"Parameters", &parameters, false},
                            {"ConsistentRead", &flag, false},
                            {"NextToken", &page_token, false},
                            {"ReturnConsumedCapacity", &return_capacity, false},
                            {"Limit", &item_limit, false},
                            {"ReturnValuesOnConditionCheckFailure", &on_failure, false},
                            END};
REQUEST(execute_statement, "ExecuteStatementInput", execute_members);

MEMBERS(part_members) = {{"Statement", &statement_text, true},
                         {"Parameters", &parameters, false},
                         {"ConsistentRead", &flag, false},
                         {"ReturnValuesOnConditionCheckFailure", &on_failure, false},
                         END};
STRUCT(part, "BatchStatementRequest", part_members);
LIST_BOUNDED(parts, part, 1, STATEMENT_BATCH_MAX);
MEMBERS(batch_members) = {
    {"Statements", &parts, true}, {"ReturnConsumedCapacity", &return_capacity, false}, END};
REQUEST(batch_execute, "BatchExecuteStatementInput", batch_members);

MEMBERS(action_members) = {{"Statement", &statement_text, true},
                           {"Parameters", &parameters, false},
                           {"ReturnValuesOnConditionCheckFailure", &on_failure, false},
                           END};
STRUCT(action, "ParameterizedStatement", action_members);
LIST_BOUNDED(actions, action, 1, TRANSACT_ACTIONS_MAX);
MEMBERS(transaction_members) = {{"TransactStatements", &actions, true},
                                {"ClientRequestToken", &transaction_token, false},
                                {"ReturnConsumedCapacity", &return_capacity, false},
                                END};
REQUEST(execute_transaction, "ExecuteTransactionInput", transaction_members);
