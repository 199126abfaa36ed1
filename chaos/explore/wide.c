/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/explore/wide.h"

#include "chaos/base/text/json_get.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

static void copy_shapes(const struct shapes *from, struct shapes *to)
{
    shapes_deinit(to);
    for (uint32_t i = 0; i < from->count; i++)
        shapes_append(to, from->at[i]);
}

/* ---- Steps ---- */

static void go_to(struct wide *wide, enum wide_step step)
{
    wide->step = step == WIDE_ACCEPTED && wide->accepted.count == 0 ? WIDE_OVER
                 : step == WIDE_HALVES && wide->struck.count == 0   ? WIDE_AGAIN
                                                                    : step;
    wide->at = 0;
    wide->end = wide->struck.count;
}

static void go_to_rest(struct wide *wide)
{
    bool unknown = false;
    for (uint32_t i = 0; i < wide->fitting.count; i++)
        unknown |= !shapes_has(&wide->known, wide->fitting.at[i]);
    go_to(wide, unknown ? WIDE_REST : WIDE_ACCEPTED);
}

uint32_t wide_init(struct wide *wide, enum request_fault kind, struct shapes fitting,
                   struct shapes accepted)
{
    *wide = (struct wide){
        .kind = kind, .fitting = fitting, .accepted = accepted, .ignored = json_object()};
    copy_shapes(&accepted, &wide->known);
    go_to_rest(wide);
    if (wide->step == WIDE_REST)
        wide->step = WIDE_FIRST;
    return (wide->step == WIDE_FIRST) + accepted.count;
}

void wide_deinit(struct wide *wide)
{
    struct shapes *sets[] = {&wide->fitting, &wide->accepted, &wide->known,
                             &wide->struck,  &wide->spelt,    &wide->chosen};
    for (size_t i = 0; i < array_len(sets); i++)
        shapes_deinit(sets[i]);
    json_decref(wide->ignored);
    json_decref(wide->failures);
    json_decref(wide->codes);
}

/* ---- Stories ---- */

struct story wide_rest(const struct wide *wide)
{
    return story_wide(wide->kind, wide->known, true);
}

static uint32_t middle_of(const struct wide *wide)
{
    return wide->at + (wide->end - wide->at + 1) / 2;
}

struct story wide_next(struct wide *wide)
{
    shapes_deinit(&wide->chosen);
    switch (wide->step) {
    case WIDE_FIRST:
    case WIDE_REST:
    case WIDE_AGAIN:
        return wide_rest(wide);
    case WIDE_BITS:
        for (uint32_t i = 0; i < wide->struck.count; i++)
            if ((i + 1) >> wide->at & 1)
                shapes_append(&wide->chosen, wide->struck.at[i]);
        break;
    case WIDE_ALONE:
        shapes_append(&wide->chosen, wide->spelt.at[wide->at]);
        break;
    case WIDE_HALVES:
        for (uint32_t i = wide->at; i < middle_of(wide); i++)
            shapes_append(&wide->chosen, wide->struck.at[i]);
        break;
    case WIDE_ACCEPTED:
        shapes_append(&wide->chosen, wide->accepted.at[wide->at]);
        break;
    case WIDE_OVER:
        unreachable();
    }
    return story_wide(wide->kind, wide->chosen, false);
}

/* ---- Results ---- */

/* The caller's. */
static json_t *without_ignored(const struct wide *wide, json_t *failures)
{
    json_t *rest = json_object();
    json_each_member(name, message, failures)
        if (json_object_get(wide->ignored, name) == NULL)
            json_object_set(rest, name, message);
    return rest;
}

/* Two shapes take two runs either way, and halving strikes each alone. */
static enum wide_verdict record_rest(struct wide *wide, const struct wide_run *run)
{
    json_decref(wide->failures);
    json_decref(wide->codes);
    wide->failures = without_ignored(wide, run->failures);
    wide->codes = json_object();
    wide->placed = false;
    copy_shapes(&run->struck, &wide->struck);
    bool failed = json_object_size(wide->failures) > 0;
    if (!failed || (run->struck.count == 0 && !run->struck_others)) {
        go_to(wide, WIDE_ACCEPTED);
        return failed ? WIDE_UNSTEADY : WIDE_NOTHING;
    }
    go_to(wide, run->named && run->struck.count > 2 ? WIDE_BITS : WIDE_HALVES);
    return WIDE_FAILED;
}

static void end_alone(struct wide *wide)
{
    if (wide->placed)
        go_to_rest(wide);
    else
        go_to(wide, WIDE_HALVES);
}

/* A test that two shapes fail spells a third one, or none. */
static void record_bit(struct wide *wide, const struct wide_run *run)
{
    json_each_member(name, message, wide->failures) {
        json_int_t bit = (json_int_t)(json_object_get(run->failures, name) != NULL) << wide->at;
        json_object_set_new(wide->codes, name,
                            json_integer(json_get_integer(wide->codes, name) | bit));
    }
    if (wide->struck.count >> ++wide->at != 0)
        return;
    shapes_deinit(&wide->spelt);
    json_each_member(name, code, wide->codes) {
        json_int_t number = json_integer_value(code);
        if (number >= 1 && number <= wide->struck.count &&
            !shapes_has(&wide->known, wide->struck.at[number - 1]))
            shapes_append(&wide->spelt, wide->struck.at[number - 1]);
    }
    shapes_sort(&wide->spelt);
    go_to(wide, WIDE_ALONE);
    if (wide->spelt.count == 0)
        end_alone(wide);
}

static const char *halved_test(const struct wide *wide)
{
    return json_object_iter_key(json_object_iter(wide->failures));
}

static void record_half(struct wide *wide, const struct wide_run *run)
{
    if (wide->end - wide->at == 1)
        go_to(wide, WIDE_AGAIN);
    else if (json_object_get(run->failures, halved_test(wide)) != NULL)
        wide->end = middle_of(wide);
    else
        wide->at = middle_of(wide);
}

/* Tests that have spelt the same number are taken to fail for the same reason. */
static enum wide_verdict record_again(struct wide *wide, const struct wide_run *run)
{
    json_t *alike = json_object();
    json_int_t code = json_get_integer(wide->codes, halved_test(wide));
    bool again = json_object_get(run->failures, halved_test(wide)) != NULL;
    json_each_member(name, message, wide->failures)
        if (json_get_integer(wide->codes, name) == code)
            json_object_set(alike, name, message);
    json_object_update(wide->ignored, alike);
    json_decref(wide->failures);
    wide->failures = alike;
    json_t *others = without_ignored(wide, run->failures);
    go_to(wide, json_object_size(others) > 0 ? WIDE_REST : WIDE_ACCEPTED);
    json_decref(others);
    return again ? WIDE_TOGETHER : WIDE_UNSTEADY;
}

enum wide_verdict wide_record(struct wide *wide, const struct wide_run *run)
{
    bool placed = json_object_size(run->failures) > 0 && run->struck.count == 1 &&
                  (wide->step == WIDE_ACCEPTED || !shapes_has(&wide->known, run->struck.at[0])) &&
                  !run->struck_others;
    if (placed) {
        shapes_append(&wide->known, run->struck.at[0]);
        shapes_sort(&wide->known);
        wide->placed = true;
    }
    if (wide->step == WIDE_ACCEPTED)
        wide->step = ++wide->at < wide->accepted.count ? WIDE_ACCEPTED : WIDE_OVER;
    else if (wide->step == WIDE_BITS)
        record_bit(wide, run);
    else if (wide->step == WIDE_ALONE && wide->at + 1 < wide->spelt.count)
        wide->at++;
    else if (wide->step == WIDE_ALONE)
        end_alone(wide);
    else if (placed)
        go_to_rest(wide);
    else if (wide->step == WIDE_HALVES)
        record_half(wide, run);
    else
        return wide->step == WIDE_AGAIN ? record_again(wide, run) : record_rest(wide, run);
    return placed ? WIDE_SHAPE : WIDE_NOTHING;
}
