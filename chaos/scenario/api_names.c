/* SPDX-License-Identifier: Apache-2.0 */
/* The names of operations, errors and reasons that a Region knows. A Region refuses any other name,
 * but only when the fault begins. Here it is refused when the file is read. */

#include "chaos/scenario/fields.h"

#include <string.h>

#include "conflict/base/alloc.h"
#include "region/op/error.h"
#include "region/op/op_map.h"
#include "region/op/throttle_reason.h"

const char *const scenario_operations[] = {
#define OP(enumerator, name, service, access, shape, function) name,
    OP_MAP(OP)
#undef OP
        NULL,
};

static const char *const item_operations[] = {
#define OP(enumerator, name, service, access, shape, function) name,
    OP_KEYS_MAP(OP) OP_RANGE_MAP(OP) OP_TRANSACTION_MAP(OP) OP_STATEMENT_MAP(OP)
#undef OP
        NULL,
};

const char *const scenario_errors[] = {
#define ERROR(enumerator, status, name, prefix, retryable) name,
    API_ERROR_MAP(ERROR)
#undef ERROR
        NULL,
};

static const char *const reasons[] = {
#define REASON(enumerator, name) (name),
    THROTTLE_REASON_MAP(REASON)
#undef REASON
        NULL,
};

static uint32_t count_of(const char *const *known)
{
    uint32_t count = 0;
    while (known[count] != NULL)
        count++;
    return count;
}

static void check_name(struct reader *reader, const struct node *node, const char *what,
                       const char *word, const char *const *known)
{
    uint32_t count = count_of(known);
    for (uint32_t i = 0; i < count; i++)
        if (strcmp(known[i], word) == 0)
            return;
    const char *nearest = field_nearest(word, known, count);
    if (nearest != NULL)
        reader_fail(reader, node, "there is no %s '%.64s': did you mean %s?", what, word, nearest);
    else
        reader_fail(reader, node, "there is no %s '%.64s': expected one such as %s", what, word,
                    known == reasons ? reasons[0]
                    : what[0] == 'e' ? "InternalServerError"
                                     : "PutItem");
}

static void check_item_operation(struct reader *reader, const struct node *node, const char *word)
{
    struct buf names cleanup(buf_deinit) = {0};
    for (const char *const *name = item_operations; *name != NULL; name++) {
        if (strcmp(*name, word) == 0)
            return;
        buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", *name);
    }
    reader_fail(reader, node, "'%.64s' is no operation on items: expected one of %s", word,
                buf_text(&names));
}

static void check_error(struct reader *reader, const struct node *node,
                        const struct scenario_fault *fault)
{
    check_name(reader, node, "error", fault->error, scenario_errors);
    if (fault->form == SCENARIO_FORM_HTML)
        reader_fail(reader, node, "`form: html` is a 503 that names no error: leave 'error' out");
    for (enum api_error error = API_OK + 1; error < API_ERROR_COUNT && fault->applied; error++) {
        if (strcmp(api_error_name(error), fault->error) != 0 || api_error_status(error) >= 500)
            continue;
        reader_fail(reader, node,
                    "%s says that nothing was done: with `applied`, expected %s or %s",
                    fault->error, api_error_name(API_INTERNAL), api_error_name(API_UNAVAILABLE));
        return;
    }
}

void scenario_check_api(struct reader *reader, const struct node *node,
                        const struct scenario_fault *fault)
{
    if (fault->alternate && !fault->applied)
        reader_fail(reader, node_find(node, "alternate"), "this needs `applied: true`");
    const struct node *error = node_find(node, "error");
    const struct node *operations = node_find(node, "operations");
    if (error != NULL && fault->error != NULL)
        check_error(reader, error, fault);
    if (fault->reason != NULL)
        check_name(reader, node_find(node, "reason"), "reason", fault->reason, reasons);
    if (fault->reason != NULL && fault->index != NULL &&
        bytes_starts_with(bytes_text(fault->reason), bytes_literal("Table")))
        reader_fail(reader, node, "with an `index`, expected a reason that begins with Index");
    if (operations == NULL)
        return;
    const struct node *at = operations->first;
    for (uint32_t i = 0; i < fault->operations.count && at != NULL; i++, at = at->next) {
        if (fault->verb == VERB_REQUEST && fault->kind == REQUEST_EMPTY_PAGE) {
            if (strcmp(fault->operations.at[i], "GetRecords") != 0)
                reader_fail(reader, at, "empty-page applies only to GetRecords");
        } else if (fault->verb == VERB_REQUEST) {
            check_item_operation(reader, at, fault->operations.at[i]);
        } else {
            check_name(reader, at, "operation", fault->operations.at[i], scenario_operations);
        }
    }
}
