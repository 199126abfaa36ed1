/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/aws/dax/core/answer.h"

#include "region/api/json/value_json.h"

enum { ITEM, CAPACITY, ATTRIBUTES, METRICS, ITEMS = 7, COUNT, LAST_KEY, SCANNED_COUNT };

struct bytes dax_item_of(const struct dax_request *request, const json_t *json)
{
    struct bytes item;
    return json != NULL && item_from_json(request->arena, json, &item) == NULL ? item : BYTES_NONE;
}

static void put_text(struct buf *to, const json_t *text)
{
    if (json_is_string(text))
        dax_put_string(to, DAX_TEXT, json_text(text));
    else
        buf_append_u8(to, DAX_NULL);
}

/* Writes the key of a map's next member if the answer has a value for it. */
static bool has(struct buf *to, uint32_t *count, uint64_t key, const json_t *value)
{
    if (value == NULL)
        return false;
    dax_put(to, DAX_UNSIGNED, key);
    ++*count;
    return true;
}

/* ---- Capacity and metrics ---- */

static void put_units(struct buf *to, const json_t *capacity)
{
    if (capacity == NULL)
        buf_append_u8(to, DAX_NULL);
    else
        dax_put_float(to, json_number_value(json_object_get(capacity, "CapacityUnits")));
}

static void put_indexes(struct buf *to, json_t *indexes, void (*put)(struct buf *, const json_t *))
{
    const char *name;
    json_t *capacity;
    if (indexes == NULL)
        buf_append_u8(to, DAX_NULL);
    else
        dax_put(to, DAX_MAP, json_object_size(indexes));
    json_object_foreach(indexes, name, capacity)
    {
        dax_put_string(to, DAX_TEXT, bytes_text(name));
        put(to, capacity);
    }
}

static void put_capacity(struct buf *to, const json_t *capacity)
{
    size_t start = to->len;
    put_text(to, json_object_get(capacity, "TableName"));
    put_units(to, capacity);
    put_units(to, json_object_get(capacity, "Table"));
    put_indexes(to, json_object_get(capacity, "GlobalSecondaryIndexes"), put_units);
    put_indexes(to, json_object_get(capacity, "LocalSecondaryIndexes"), put_units);
    dax_wrap(to, start);
}

static void put_transaction_capacity(struct buf *to, const json_t *capacity)
{
    static const char *const members[] = {
        "CapacityUnits", "ReadCapacityUnits",      "WriteCapacityUnits",   "TableName",
        "Table",         "GlobalSecondaryIndexes", "LocalSecondaryIndexes"};
    size_t start = to->len;
    uint32_t count = 0;
    for (size_t i = 0; i < array_len(members); i++) {
        json_t *value = json_object_get(capacity, members[i]);
        if (!has(to, &count, i + 1, value))
            continue;
        if (json_is_number(value))
            dax_put_float(to, json_number_value(value));
        else if (json_is_string(value))
            put_text(to, value);
        else if (strcmp(members[i], "Table") == 0)
            put_transaction_capacity(to, value);
        else
            put_indexes(to, value, put_transaction_capacity);
    }
    dax_put_before(to, start, DAX_MAP, count);
}

static void put_metrics(struct buf *to, const struct dax_request *request, const json_t *metrics)
{
    struct bytes key =
        item_attributes(dax_item_of(request, json_object_get(metrics, "ItemCollectionKey")));
    const json_t *range = json_object_get(metrics, "SizeEstimateRangeGB");
    size_t start = to->len;
    for (struct attribute attribute; attribute_take(&key, &attribute);)
        dax_put_value(to, attribute.value);
    dax_put_float(to, json_number_value(json_array_get(range, 0)));
    dax_put_float(to, json_number_value(json_array_get(range, 1)));
    dax_wrap(to, start);
}

static void put_metrics_by_table(struct buf *to, const struct dax_request *request, json_t *tables)
{
    const char *table;
    json_t *list;
    dax_put(to, DAX_MAP, json_object_size(tables));
    json_object_foreach(tables, table, list)
    {
        dax_put_string(to, DAX_TEXT, bytes_text(table));
        dax_put(to, DAX_ARRAY, json_array_size(list));
        for (size_t i = 0; i < json_array_size(list); i++)
            put_metrics(to, request, json_array_get(list, i));
    }
}

/* ---- Items ---- */

static void put_item(struct buf *to, const struct dax_request *request,
                     const struct dax_target *target, struct bytes item)
{
    size_t start = to->len;
    if (item.len == 0) {
        buf_append_u8(to, DAX_NULL);
    } else if (target->projection.count == 0) {
        dax_put_attributes(to, request->lists, &target->schema, item,
                           request->returns == DAX_UPDATED_OLD ||
                               request->returns == DAX_UPDATED_NEW);
    } else if (!dax_put_projected(to, target->projection, item) &&
               request->frame.method == DAX_TRANSACT_GET) { /* only it leaves an empty item out */
        to->len = start;
        buf_append_u8(to, DAX_NULL);
    }
}

static void put_page(struct buf *to, const struct dax_request *request, const json_t *items)
{
    dax_put(to, DAX_ARRAY, json_array_size(items));
    for (size_t i = 0; i < json_array_size(items); i++) {
        struct bytes item = dax_item_of(request, json_array_get(items, i));
        if (request->targets->projection.count == 0) {
            dax_put(to, DAX_ARRAY, 2);
            dax_put_key(to, &request->targets->schema, item);
        }
        put_item(to, request, request->targets, item);
    }
}

static void put_last_key(struct buf *to, const struct dax_request *request, struct bytes key)
{
    size_t start = to->len;
    if (!request->indexed) {
        dax_put_key(to, &request->targets->schema, key);
        return;
    }
    buf_append_u8(to, DAX_OPEN_MAP); /* Go's client takes no other map here */
    dax_put_pairs(to, item_attributes(key));
    buf_append_u8(to, DAX_BREAK);
    dax_wrap(to, start);
}

static void put_result(struct buf *to, const struct dax_request *request, const json_t *answer)
{
    static const char *const members[] = {[CAPACITY] = "ConsumedCapacity",
                                          [ATTRIBUTES] = "Attributes",
                                          [METRICS] = "ItemCollectionMetrics",
                                          [ITEMS] = "Items",
                                          [COUNT] = "Count",
                                          [LAST_KEY] = "LastEvaluatedKey",
                                          [SCANNED_COUNT] = "ScannedCount"};
    const struct dax_target *target = request->targets;
    size_t start = to->len;
    uint32_t count = target->action == DAX_GET && target->item.len > 0;
    if (count > 0) {
        dax_put(to, DAX_UNSIGNED, ITEM);
        put_item(to, request, target, target->item);
    }
    for (size_t key = 0; answer != NULL && key < array_len(members); key++) {
        const json_t *value = members[key] ? json_object_get(answer, members[key]) : NULL;
        if ((key == ATTRIBUTES && request->returns <= DAX_NONE) || !has(to, &count, key, value))
            continue;
        if (key == CAPACITY)
            put_capacity(to, value);
        else if (key == ATTRIBUTES)
            put_item(to, request, target, dax_item_of(request, value));
        else if (key == METRICS)
            put_metrics(to, request, value);
        else if (key == ITEMS)
            put_page(to, request, value);
        else if (key == LAST_KEY)
            put_last_key(to, request, dax_item_of(request, value));
        else
            dax_put(to, DAX_UNSIGNED, (uint64_t)json_number_value(value));
    }
    if (count == 0)
        buf_append_u8(to, DAX_NULL);
    else
        dax_put_before(to, start, DAX_MAP, count);
}

/* Returns the number of values that it has written. */
static uint32_t put_of_batch(struct buf *to, const struct dax_request *request,
                             const struct dax_target *target)
{
    if (target->action != DAX_GET) {
        buf_append_bytes(to, target->sent);
        return 2;
    }
    bool found = !target->unprocessed && target->item.len > 0;
    bool keyed = target->unprocessed || (found && target->projection.count == 0);
    if (keyed)
        dax_put_key(to, &target->schema, target->key);
    if (found)
        put_item(to, request, target, target->item);
    return keyed + found;
}

/* A map of tables to flat arrays: of the unprocessed targets, or of the others. */
static void put_batch(struct buf *to, const struct dax_request *request, bool unprocessed)
{
    size_t start = to->len;
    uint32_t tables = 0;
    for (uint32_t i = 0; i < request->count;) {
        struct bytes table = request->targets[i].table;
        size_t before = to->len;
        dax_put_string(to, DAX_TEXT, table);
        size_t array = to->len;
        uint32_t count = 0;
        for (; i < request->count && bytes_equal(request->targets[i].table, table); i++) {
            if (request->targets[i].unprocessed == unprocessed)
                count += put_of_batch(to, request, &request->targets[i]);
        }
        dax_put_before(to, array, DAX_ARRAY, count);
        if (unprocessed && count == 0)
            to->len = before;
        else
            tables++;
    }
    dax_put_before(to, start, DAX_MAP, tables);
}

void dax_put_answer(struct buf *to, const struct dax_request *request, const json_t *answer)
{
    enum dax_method method = request->frame.method;
    bool transaction = method >= DAX_TRANSACT_GET;
    bool writes = method == DAX_BATCH_WRITE || method == DAX_TRANSACT_WRITE;
    buf_append_u8(to, DAX_SUCCESS);
    if (method < DAX_BATCH_GET) {
        put_result(to, request, answer);
        return;
    }
    if (method != DAX_BATCH_WRITE)
        dax_put(to, DAX_ARRAY, 2 + writes);
    if (method == DAX_BATCH_GET)
        put_batch(to, request, false);
    if (transaction)
        dax_put(to, DAX_ARRAY, writes ? 0 : request->count);
    else
        put_batch(to, request, true);
    for (uint32_t i = 0; method == DAX_TRANSACT_GET && i < request->count; i++)
        put_item(to, request, &request->targets[i], request->targets[i].item);
    const json_t *capacities = json_object_get(answer, "ConsumedCapacity");
    dax_put(to, DAX_ARRAY, json_array_size(capacities));
    for (size_t i = 0; i < json_array_size(capacities); i++)
        (transaction ? put_transaction_capacity : put_capacity)(to, json_array_get(capacities, i));
    if (writes)
        put_metrics_by_table(to, request, json_object_get(answer, "ItemCollectionMetrics"));
}

/* ---- Errors ---- */

/* The first code says whose fault it is. The others are a path in the clients' tree of errors. */
enum { RETRY = 1, CLIENT_FAULT = 4, INTERNAL = 47, CODES_MAX = 5 };
struct error {
    uint8_t codes[CODES_MAX]; /* up to the first 0 */
    const char *name, *message;
    int status;
};

/* Go's client knows an error only by its code. JavaScript's falls back on the name. */
static struct error error_of_dynamodb(int status, const char *name, const char *message)
{
    static const char *const names[] = {[40] = "ProvisionedThroughputExceededException",
                                        [41] = "ResourceNotFoundException",
                                        [43] = "ConditionalCheckFailedException",
                                        [45] = "ResourceInUseException",
                                        [46] = "ValidationException",
                                        [48] = "ItemCollectionSizeLimitExceededException",
                                        [49] = "LimitExceededException",
                                        [50] = "ThrottlingException",
                                        [57] = "TransactionConflictException",
                                        [58] = "TransactionCanceledException",
                                        [59] = "TransactionInProgressException",
                                        [60] = "IdempotentParameterMismatchException",
                                        [61] = "RequestLimitExceeded"};
    uint8_t code = status >= 500 ? INTERNAL : 0;
    for (size_t i = 0; i < array_len(names); i++) {
        if (names[i] != NULL && strcmp(names[i], name) == 0)
            code = (uint8_t)i;
    }
    return (struct error){
        {status >= 500 ? RETRY : CLIENT_FAULT, 37, 38, 39, code}, name, message, status};
}

static void put_error(struct buf *to, struct error error, bool has_reasons)
{
    size_t count = strnlen((const char *)error.codes, CODES_MAX);
    dax_put(to, DAX_ARRAY, count);
    for (size_t i = 0; i < count; i++)
        dax_put(to, DAX_UNSIGNED, error.codes[i]);
    dax_put_string(to, DAX_TEXT, bytes_text(error.message));
    dax_put(to, DAX_ARRAY, 3 + has_reasons);
    buf_append_u8(to, DAX_NULL); /* the request's id */
    dax_put_string(to, DAX_TEXT, bytes_text(error.name));
    dax_put(to, DAX_UNSIGNED, (uint64_t)error.status);
}

void dax_put_refusal(struct buf *to, const char *name, const char *message)
{
    put_error(to, error_of_dynamodb(400, name, message), false);
}

void dax_put_unauthenticated(struct buf *to, const char *name, const char *message)
{
    put_error(to, (struct error){{CLIENT_FAULT, 23, 31, 32}, name, message, 400}, false);
}

void dax_put_failure(struct buf *to, const struct dax_request *request, int status,
                     const json_t *answer)
{
    const char *type = "InternalServerError",
               *message =
                   "DynamoDB gave DAX no answer. If the call writes, it may have been carried out.";
    json_t *reasons = NULL;
    json_unpack((json_t *)answer, "{s?s, s?s, s?s, s?o}", "__type", &type, "message", &message,
                "Message", &message, "CancellationReasons", &reasons);
    const char *mark = strchr(type, '#');
    bool has_reasons = reasons != NULL && json_array_size(reasons) == request->count;
    put_error(to, error_of_dynamodb(status < 400 ? 500 : status, mark ? mark + 1 : type, message),
              has_reasons);
    if (has_reasons)
        dax_put(to, DAX_ARRAY, 3 * (uint64_t)request->count);
    for (uint32_t i = 0; has_reasons && i < request->count; i++) {
        const json_t *reason = json_array_get(reasons, i);
        put_text(to, json_object_get(reason, "Code"));
        put_text(to, json_object_get(reason, "Message"));
        put_item(to, request, &request->targets[i],
                 dax_item_of(request, json_object_get(reason, "Item")));
    }
}
