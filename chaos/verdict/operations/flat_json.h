/* SPDX-License-Identifier: Apache-2.0 */
#ifndef VERDICT_OPERATIONS_FLAT_JSON_H
#define VERDICT_OPERATIONS_FLAT_JSON_H

/* Picks named members out of a line with one JSON object. A run may have millions of such lines,
 * and building a tree for each would take most of the judge's time. So a line with only plain ASCII
 * strings, numbers and constants is scanned in place. Every other line goes to jansson. */

#include <jansson.h>

#include "conflict/base/bytes.h"

/* FLAT_ABSENT also stands for null, and FLAT_NESTED for a list or an object. */
enum flat_kind { FLAT_ABSENT, FLAT_TEXT, FLAT_NUMBER, FLAT_TRUE, FLAT_FALSE, FLAT_NESTED };
enum { FLAT_MEMBERS_MAX = 9 };

struct flat_value {
    enum flat_kind kind;
    struct bytes text; /* of a text, or the digits of a number; else empty */
    double number;
};

struct flat_object { /* all zero at first */
    struct flat_value values[FLAT_MEMBERS_MAX];
    json_t *tree;
    char digits[FLAT_MEMBERS_MAX][32];
};

/* Gives each of the keys, which end with NULL, its value. The values borrow the line and the
 * object. False: the line is not one JSON object. */
bool flat_object_read(struct flat_object *object, const char *const *keys, struct bytes line);
void flat_object_deinit(struct flat_object *object);

#endif
