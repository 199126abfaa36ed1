/* SPDX-License-Identifier: Apache-2.0 */
/* A program's file of operations from arbitrary bytes. The scanner of flat lines agrees with
 * jansson, and the operations that are read have bounds in the right order. */

#include <math.h>

#include "chaos/verdict/operations/operation_reader.h"
#include "chaos/verdict/operations/recovery.h"
#include "conflict/base/array.h"

#define SECOND_NS UINT64_C(1000000000)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void compare_with_jansson(struct bytes line)
{
    static const char *const keys[] = {"id", "start", "ok", NULL};
    struct flat_object object cleanup(flat_object_deinit) = {0};
    json_error_t error;
    json_t *tree cleanup(json_decrefp) =
        json_loadb((const char *)line.at, line.len, JSON_ALLOW_NUL, &error);
    if (tree == NULL && json_error_code(&error) == json_error_numeric_overflow)
        return; /* the scanner takes longer integers, which are good ids */
    check(flat_object_read(&object, keys, line) == json_is_object(tree));
    for (size_t i = 0; keys[i] != NULL; i++) {
        const json_t *member = json_object_get(tree, keys[i]);
        const struct flat_value *value = &object.values[i];
        check((value->kind == FLAT_TRUE) == json_is_true(member));
        check((value->kind == FLAT_TEXT) == json_is_string(member));
        check(fabs(value->number - json_number_value(member)) <= fabs(value->number) * 1e-13);
        check(value->kind != FLAT_TEXT ||
              bytes_equal(value->text,
                          bytes_make(json_string_value(member), json_string_length(member))));
    }
}

static void judge(struct operation_log *log)
{
    struct disturbance stop = {10 * SECOND_NS, 20 * SECOND_NS, .regions = 1};
    struct operation none = {0};
    struct recovery_history history = {log->count > 0 ? log->rows : &none, log->count, &stop, 1};
    struct arena arena cleanup(arena_deinit) = {0};
    struct recovery_figures figures;
    struct naming naming;
    naming_choose(log, stop.from_ns, &arena, &naming);
    operations_each(row, log)
        *row = naming_apply(&naming, *row);
    recovery_sort(&history);
    for (int required = 0; required < 2; required++) {
        recovery_measure(&history, required, &figures);
        check(figures.least_ns <= figures.most.ns);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct operation_log log cleanup(operation_log_deinit) = {0};
    struct operation_reader reader cleanup(operation_reader_deinit) = {
        &log, .clock = {SECOND_NS, 1000, &(struct incidents){0}, 50 * SECOND_NS, 60 * SECOND_NS}};
    struct buf name cleanup(buf_deinit) = {0};
    if (size == 0)
        return 0;
    const uint8_t *newline = memchr(data, '\n', size);
    compare_with_jansson(bytes_make(data, newline != NULL ? (size_t)(newline - data) : size));
    check(naming_add_request(&log.names, bytes_make(data, size), &name) != 0);
    operation_reader_feed(&reader, bytes_make(data, size / 2));
    operation_reader_feed(&reader, bytes_make(data + size / 2, size - size / 2));
    operation_reader_finish(&reader, reader.clock.stopped_ns);
    judge(&log);
    return 0;
}
