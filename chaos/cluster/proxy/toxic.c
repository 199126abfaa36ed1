/* SPDX-License-Identifier: Apache-2.0 */
/* The JSON form of a toxic. Field names, defaults and refusals are Toxiproxy's, so that its client
 * libraries can be pointed at us. Unlike it, we refuse values that can mean nothing (negative
 * times, a toxicity of 7), as a fault that was never on is worse than an error. */

#include "chaos/cluster/proxy/toxic.h"

#include <stdio.h>
#include <string.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

struct toxic_kind {
    const char *name;
    const char *attributes[TOXIC_ATTRIBUTES_MAX];
};

static const struct toxic_kind kinds[] = {
#define TYPE(enumerator, name, a, b, c) {name, {a, b, c}},
    TOXIC_TYPE_MAP(TYPE)
#undef TYPE
};

static const char *const stream_names[] = {"upstream", "downstream"};

struct toxic *toxic_new(enum toxic_type type, enum toxic_stream stream, const char *name)
{
    struct toxic *toxic = xcalloc(1, sizeof(*toxic));
    list_init(&toxic->link);
    toxic->name = xstrdup(name);
    toxic->type = type;
    toxic->stream = stream;
    toxic->toxicity = 1;
    return toxic;
}

struct toxic *toxic_free(struct toxic *toxic)
{
    if (toxic == NULL)
        return NULL;
    list_remove(&toxic->link);
    free(toxic->name);
    free(toxic);
    return NULL;
}

/* Null counts as absent, as it does to Go's decoder. */
static json_t *member(json_t *object, const char *name)
{
    json_t *value = json_object_get(object, name);
    return json_is_null(value) ? NULL : value;
}

static bool check_type(json_t *body, const char *name, json_type type, struct buf *reason)
{
    json_t *value = member(body, name);
    return value == NULL || json_typeof(value) == type ||
           text_fail(reason, "%s has the wrong JSON type", name);
}

static bool read_toxicity(json_t *body, struct buf *reason, double *toxicity)
{
    json_t *value = member(body, "toxicity");
    if (value == NULL)
        return true;
    double number = json_number_value(value);
    if (!json_is_number(value) || !(number >= 0 && number <= 1))
        return text_fail(reason, "toxicity must be a number from 0 to 1");
    *toxicity = number;
    return true;
}

static bool read_attributes(json_t *body, enum toxic_type type, struct buf *reason, int64_t *values)
{
    if (!check_type(body, "attributes", JSON_OBJECT, reason))
        return false;
    for (int i = 0; i < TOXIC_ATTRIBUTES_MAX && kinds[type].attributes[i] != NULL; i++) {
        json_t *value = member(member(body, "attributes"), kinds[type].attributes[i]);
        if (value == NULL)
            continue;
        int64_t number = json_is_integer(value) ? json_integer_value(value) : -1;
        /* Some client libraries send 100.0. */
        if (json_is_real(value) && json_real_value(value) >= 0 &&
            json_real_value(value) <= (double)TOXIC_VALUE_MAX)
            number = (int64_t)json_real_value(value);
        if (number < 0 || number > TOXIC_VALUE_MAX)
            return text_fail(reason, "attribute %s must be a whole number from 0 to %lld",
                             kinds[type].attributes[i], (long long)TOXIC_VALUE_MAX);
        values[i] = number;
    }
    if (type == TOXIC_SLICER && values[TOXIC_SIZE_VARIATION] > values[TOXIC_AVERAGE_SIZE])
        return text_fail(reason, "size_variation must not be above average_size");
    return true;
}

static bool check_object(json_t *body, struct buf *reason)
{
    return json_is_object(body) || text_fail(reason, "an object was expected");
}

enum toxic_error toxic_decode(json_t *body, struct buf *reason, struct toxic **ret)
{
    double toxicity = 1;
    if (!check_object(body, reason) || !check_type(body, "name", JSON_STRING, reason) ||
        !check_type(body, "type", JSON_STRING, reason) ||
        !check_type(body, "stream", JSON_STRING, reason) || !read_toxicity(body, reason, &toxicity))
        return TOXIC_BAD_BODY;
    const char *name = json_get_text_or(body, "name", "");
    if (strlen(name) > TOXIC_NAME_MAX) {
        buf_printf(reason, "name is longer than %d bytes", TOXIC_NAME_MAX);
        return TOXIC_BAD_BODY;
    }
    enum toxic_stream stream =
        json_has_text(body, "stream", "upstream") ? TOXIC_UPSTREAM : TOXIC_DOWNSTREAM;
    if (member(body, "stream") != NULL && !json_has_text(body, "stream", stream_names[stream]))
        return TOXIC_BAD_STREAM;
    enum toxic_type type = 0;
    while (type < TOXIC_TYPE_COUNT && !json_has_text(body, "type", kinds[type].name))
        type++;
    if (type == TOXIC_TYPE_COUNT || type == TOXIC_HOLD)
        return TOXIC_BAD_TYPE;
    int64_t values[TOXIC_ATTRIBUTES_MAX] = {0};
    if (!read_attributes(body, type, reason, values))
        return TOXIC_BAD_BODY;

    char default_name[64];
    snprintf(default_name, sizeof(default_name), "%s_%s", kinds[type].name, stream_names[stream]);
    *ret = toxic_new(type, stream, *name != 0 ? name : default_name);
    (*ret)->toxicity = toxicity;
    memcpy((*ret)->value, values, sizeof(values));
    return TOXIC_OK;
}

enum toxic_error toxic_update(struct toxic *toxic, json_t *body, struct buf *reason)
{
    double toxicity = toxic->toxicity;
    int64_t values[TOXIC_ATTRIBUTES_MAX];
    memcpy(values, toxic->value, sizeof(values));
    if (!check_object(body, reason) || !read_toxicity(body, reason, &toxicity) ||
        !read_attributes(body, toxic->type, reason, values))
        return TOXIC_BAD_BODY;
    toxic->toxicity = toxicity;
    for (size_t i = 0; i < array_len(toxic->rest_ns); i++)
        if (toxic->value[i] != values[i])
            toxic->rest_ns[i] = 0;
    memcpy(toxic->value, values, sizeof(values));
    return TOXIC_OK;
}

void toxic_set_latency(struct toxic *toxic, uint64_t latency_ns, uint64_t jitter_ns)
{
    toxic->value[TOXIC_LATENCY_MS] = (int64_t)(latency_ns / 1000000);
    toxic->value[TOXIC_JITTER_MS] = (int64_t)(jitter_ns / 1000000);
    toxic->rest_ns[TOXIC_LATENCY_MS] = latency_ns % 1000000;
    toxic->rest_ns[TOXIC_JITTER_MS] = jitter_ns % 1000000;
}

json_t *toxic_encode(const struct toxic *toxic)
{
    json_t *attributes = json_object();
    for (int i = 0; i < TOXIC_ATTRIBUTES_MAX && kinds[toxic->type].attributes[i] != NULL; i++)
        json_object_set_new(attributes, kinds[toxic->type].attributes[i],
                            json_integer(toxic->value[i]));
    /* A whole share prints as 1, as Toxiproxy prints it. */
    bool whole = toxic->toxicity == 0 || toxic->toxicity == 1;
    json_t *toxicity =
        whole ? json_integer((json_int_t)toxic->toxicity) : json_real(toxic->toxicity);
    return json_pack("{s:o, s:s, s:s, s:s, s:o}", "attributes", attributes, "name", toxic->name,
                     "type", kinds[toxic->type].name, "stream", stream_names[toxic->stream],
                     "toxicity", toxicity);
}
