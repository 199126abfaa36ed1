/* SPDX-License-Identifier: Apache-2.0 */
#ifndef API_INTERNAL_H
#define API_INTERNAL_H

/* What api.c, operations.c and the files of single operations share. When a request gets to its
 * parse function, its body has the right types and its members meet their constraints. What is left
 * are the rules that tie members together. Every parse function returns false once it has refused.
 */

#include "region/api/api.h"
#include "region/api/json/json.h"

struct request {
    struct op *op;
    struct arena *arena; /* the op's */
    json_t *body;
};

/* The members of an answer's JSON object, with the commas between them. */
struct answer {
    struct buf *to;
    bool any;
};

/* operations.c */

struct shape;
struct api_operation {
    const struct shape *request; /* its members: shape_tables.c */
    bool (*parse)(struct request *request);
    /* Writes the members of the answer; NULL: its body is empty, or it is always refused. */
    void (*respond)(struct answer *answer, const struct op *op);
};
const struct api_operation *api_operation(enum op_kind kind);
/* Why an operation that AWS has is refused; NULL for any other name. */
const char *api_refusal_reason(enum op_service service, struct bytes name);
/* Stands between the name of what is refused and the reason. */
#define API_NOT_AVAILABLE " is not available in this version of Tidemark. "

/* parse_item.c */
bool parse_get_item(struct request *request);
bool parse_put_item(struct request *request);
bool parse_update_item(struct request *request);
bool parse_delete_item(struct request *request);
/* parse_range.c: Query, Scan */
bool parse_range(struct request *request);
/* Limit or the like. */
uint32_t request_number(const json_t *json);
/* parse_batch.c */
bool parse_batch_get(struct request *request);
bool parse_batch_write(struct request *request);
/* parse_transact.c */
bool parse_transact_get(struct request *request);
bool parse_transact_write(struct request *request);
/* ClientRequestToken, if it is there. `member` holds the actions. */
void request_read_token(const struct request *request, const char *member);
/* parse_statements.c, respond_statements.c: PartiQL */
bool parse_execute_statement(struct request *request);
bool parse_batch_execute(struct request *request);
bool parse_execute_transaction(struct request *request);
void respond_execute_statement(struct answer *answer, const struct op *op);
void respond_batch_execute(struct answer *answer, const struct op *op);
void respond_execute_transaction(struct answer *answer, const struct op *op);
/* A copy of a refused op in its arena, with the error that a client of PartiQL gets. */
const struct op *statement_refusal(const struct op *op);
/* parse_control.c */
bool parse_create_table(struct request *request);
bool parse_update_table(struct request *request);
bool parse_list_tables(struct request *request);
bool parse_fixed(struct request *request);        /* the answer is always the same */
bool parse_global_table(struct request *request); /* Create, Update, DescribeGlobalTable */

/* parse_tags.c */
bool parse_tag_resource(struct request *request);
bool parse_untag_resource(struct request *request);
bool parse_list_tags(struct request *request);
bool request_read_resource(struct request *request); /* ResourceArn, of a table */
/* time_to_live.c */
bool parse_update_expiry(struct request *request);
bool request_read_tags(struct request *request); /* Tags of a CreateTable */

/* respond.c */

/* Begins a member; its value is to be appended to the buffer returned. */
struct buf *answer_member(struct answer *answer, const char *name);

void respond_capacity(struct answer *answer, const struct op *op);
void respond_item(struct answer *answer, const struct op *op);
void respond_attributes(struct answer *answer, const struct op *op);
void respond_page(struct answer *answer, const struct op *op);
void respond_batch_get(struct answer *answer, const struct op *op);
void respond_batch_write(struct answer *answer, const struct op *op);
void respond_transact_get(struct answer *answer, const struct op *op);
void respond_transact_write(struct answer *answer, const struct op *op);
void respond_table(struct answer *answer, const struct op *op);
void respond_description(struct answer *answer, const struct op *op);
void respond_table_names(struct answer *answer, const struct op *op);
void respond_tags(struct answer *answer, const struct op *op);
void respond_expiry(struct answer *answer, const struct op *op);
void respond_expiry_set(struct answer *answer, const struct op *op);
void respond_limits(struct answer *answer, const struct op *op);
void respond_endpoints(struct answer *answer, const struct op *op);
void respond_global_tables(struct answer *answer, const struct op *op);

/* parse.c, shared by the above. */

#define API_ONE_ERROR "1 validation error detected: "
/* A ValidationException with this message; always false. */
bool request_refuse(struct request *request, const char *message);
/* Takes a name or an ARN, gives the name, copied. `path`: the member as AWS's message about the ARN
 * names it; NULL if that names none. */
bool request_table_name(struct request *request, struct bytes text, const char *path,
                        struct bytes *ret);
/* Reads TableName into the op. */
bool request_read_table(struct request *request);
bool request_flag(const struct request *request, const char *name, bool otherwise);
/* A string member; empty when it is absent. */
struct bytes request_text(const struct request *request, const char *name);
/* A time in seconds since 1970, cut to milliseconds and to the years up to 9999. */
uint64_t request_time_ms(const struct request *request, const char *name, uint64_t otherwise);
bool request_is(const struct request *request, const char *name, const char *value);
/* ReturnConsumedCapacity and ReturnItemCollectionMetrics. */
void request_read_returns(struct request *request);
/* Key, Item or the like into an item. */
bool request_read_item(struct request *request, const json_t *json, struct bytes *ret);

/* Expressions and their forerunners exclude each other, and names and values need an expression.
 * `expressions` and `legacy` list members, NULL at the end. */
bool request_check_styles(struct request *request, const json_t *owner,
                          const char *const *expressions, const char *const *legacy);
/* ExpressionAttributeNames and Values of the owner: the body, or a table's part of a batch. */
bool request_read_scope(struct request *request, const json_t *owner, struct expr_scope *ret);
/* Each parses its member if it is there. */
bool request_read_condition(struct request *request, const char *member,
                            struct expr_condition **ret);
bool request_read_projection(struct request *request, const json_t *owner, struct expr_scope *scope,
                             struct expr_projection **ret);
bool request_check_unused(struct request *request, const struct expr_scope *scope);

/* parse_legacy.c: AttributesToGet, Expected, AttributeUpdates, KeyConditions, QueryFilter and
 * ScanFilter, each into the same structures as the expression that came after it. */
bool legacy_read_projection(struct request *request, const json_t *owner,
                            struct expr_projection **ret);
bool legacy_read_expected(struct request *request);
bool legacy_read_updates(struct request *request);
bool legacy_read_filter(struct request *request, const char *member);
bool legacy_read_key_conditions(struct request *request);

/* parse_sse.c: SSESpecification, and the key of a replica that is to be created or updated. */
bool request_read_sse(struct request *request, const char *member);
bool request_read_replica_key(struct request *request, const json_t *action,
                              struct op_replica_update *update);

/* streams.c */
bool parse_list_streams(struct request *request);
bool parse_describe_stream(struct request *request);
bool parse_get_iterator(struct request *request);
bool parse_get_records(struct request *request);
void respond_streams(struct answer *answer, const struct op *op);
void respond_stream(struct answer *answer, const struct op *op);
void respond_iterator(struct answer *answer, const struct op *op);
void respond_records(struct answer *answer, const struct op *op);

/* parse_control.c */

/* ReadCapacityUnits and WriteCapacityUnits of a ProvisionedThroughput. */
bool request_read_units(struct request *request, const json_t *throughput, uint64_t *ret_read,
                        uint64_t *ret_write);
/* Refuses a KeySchema with an attribute that is not among the AttributeDefinitions. */
bool request_refuse_undefined(struct request *request, const json_t *definitions,
                              const json_t *key_schema);

/* parse_index.c: LocalSecondaryIndexes and GlobalSecondaryIndexes of a CreateTable whose own key
 * has been read; and GlobalSecondaryIndexUpdates. Both read vector indexes too (vectors.h). */
bool request_read_indexes(struct request *request);
bool request_read_index_updates(struct request *request);
bool request_read_index_projection(struct request *request, const json_t *json,
                                   struct index_definition *to);

/* describe_index.c: members of a TableDescription, each led by a comma but the first. */
void describe_definitions(struct buf *to, const struct schema *schema);
void describe_index_definition(struct buf *to, const struct index_definition *index);
void describe_indexes(struct buf *to, const struct op *op);
const char *index_status_name(enum index_status status);

/* parse_throughput.c. `index`: for messages; empty for the table. */
int64_t request_integer(const json_t *object, const char *name); /* 0 if it is absent */
bool request_read_maxima(struct request *request, const json_t *on_demand, struct bytes index,
                         struct op_limits *ret);
bool request_read_limits(struct request *request, const json_t *owner, struct bytes index,
                         struct op_limits *ret);
bool request_read_class(struct request *request, const json_t *owner, const char *name,
                        bool *ret_given, bool *ret_infrequent);
bool request_read_overrides(struct request *request, const json_t *action,
                            struct op_replica_update *update);

/* describe_throughput.c: members, each led by a comma. `index`: as in table/throughput.h. */
struct throughput;
void describe_maxima(struct buf *to, const struct throughput *values); /* if it has any */
void describe_units(struct buf *to, const struct table *table, uint32_t index);
void describe_billing(struct buf *to, const struct table *table);
/* `begun`: the request has just asked for these values. */
void describe_warm(struct buf *to, const struct table *table, uint32_t index, bool begun);
void describe_class(struct buf *to, const char *name, const struct table *table, uint16_t region);
void describe_overrides(struct buf *to, const struct table *table, uint16_t region);

/* describe.c */
void describe_arn(struct buf *to, const struct table *table, uint16_t region);
void describe_id(struct buf *to, const uint8_t id[TABLE_ID_LEN]);
/* The value of SSEDescription. */
void describe_encryption(struct buf *to, const struct table *table, uint16_t region,
                         const char *status);
void describe_seconds(struct buf *to, uint64_t wall_ms);
const char *table_status_name(enum table_status status);
const char *replica_status_name(enum replica_status status);
const char *stream_view_name(enum stream_view view);
/* A member: "KeySchema":[...] */
void describe_key(struct buf *to, const struct key_schema *key);
/* TableDescription, as the op that is answered shows it. */
void table_write_json(struct buf *to, const struct op *op);

#endif
