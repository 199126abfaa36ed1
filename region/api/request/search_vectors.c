/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the request of SearchVectors, and writes its answer. */

#include <float.h>
#include <inttypes.h>

#include "region/api/json/value_json.h"
#include "region/api/request/parse.h"
#include "region/expr/expr_search.h"
#include "region/item/item_json.h"
#include "region/op/search.h"

/* ---- The request ---- */

static bool read_top(struct request *request)
{
    double top = json_number_value(json_member(request->body, "TopK"));
    if (top < 1 || top >= SEARCH_RESULTS_MAX + 1)
        return op_fail(request->op, API_VALIDATION,
                       "Provided TopK value '%.0f' is out of valid range. The value must be "
                       "between 1 and %d inclusive",
                       top, SEARCH_RESULTS_MAX);
    request->op->search->top = (uint32_t)top;
    return true;
}

static bool read_vector(struct request *request)
{
    struct op_search *search = request->op->search;
    const json_t *list = json_member(request->body, "SearchVector");
    search->dimensions = (uint32_t)json_array_size(list);
    float *vector = arena_array(request->arena, float, search->dimensions);
    for (uint32_t i = 0; i < search->dimensions; i++) {
        struct value value;
        if (value_from_json(request->arena, json_array_get(list, i), &value) ||
            value.type != VALUE_N || !vector_component(value.payload, &vector[i]))
            return request_refuse(request,
                                  "Search vector contains invalid values. All values in the search "
                                  "vector must be a 32-bit floating-point number attribute");
    }
    search->vector = vector;
    return true;
}

/* AWS reports a fault of the projection before one of the condition. */
static bool read_expressions(struct request *request)
{
    static const char *const expressions[] = {"ProjectionExpression", "SearchConditionExpression",
                                              NULL};
    static const char *const legacy[] = {NULL};
    struct op *op = request->op;
    if (!request_check_styles(request, request->body, expressions, legacy) ||
        !request_read_scope(request, request->body, &op->scope) ||
        !request_read_projection(request, request->body, &op->scope, &op->projection) ||
        !request_read_condition(request, "SearchConditionExpression", &op->filter))
        return false;
    const char *problem = op->filter ? expr_search_check(op->filter, request->arena) : NULL;
    return problem ? request_refuse(request, problem) : request_check_unused(request, &op->scope);
}

bool parse_search_vectors(struct request *request)
{
    struct op *op = request->op;
    op->search = op_search_new(request->arena);
    op->index_given = true;
    op->index_name = bytes_copy(request->arena, request_text(request, "IndexName"));
    request_read_returns(request);
    return request_read_table(request) && read_top(request) && read_vector(request) &&
           read_expressions(request);
}

/* ---- The answer ---- */

/* AWS's scores are floats. One that is too large for a float stays a double, because JSON has no
 * infinity. The text always has a point or an exponent, so that no client takes it for an integer.
 */
static void write_score(struct buf *to, double score)
{
    size_t start = to->len;
    bool fits = score >= -(double)FLT_MAX && score <= (double)FLT_MAX;
    buf_printf(to, "%.*g", DBL_DECIMAL_DIG, fits ? (double)(float)score : score);
    size_t len = to->len - start;
    if (!memchr(to->at + start, '.', len) && !memchr(to->at + start, 'e', len))
        buf_append_text(to, ".0");
}

void respond_search_vectors(struct answer *answer, const struct op *op)
{
    const struct op_search *search = op->search;
    struct buf *to = answer_member(answer, "SearchResults");
    buf_append_text(to, "[");
    for (uint32_t i = 0; i < search->hit_count; i++) {
        buf_append_text(to, i > 0 ? ",{\"Item\":" : "{\"Item\":");
        item_write_json(to, buf_view(&search->hits[i].item));
        buf_append_text(to, ",\"Score\":");
        write_score(to, search->hits[i].score);
        buf_append_text(to, "}");
    }
    buf_append_text(to, "]");
    if (op->return_capacity != CAPACITY_NONE)
        buf_printf(answer_member(answer, "ConsumedCapacity"),
                   "{\"VectorSearchRequestBytes\":%" PRIu64 ".0}", search->consumed_bytes);
}
