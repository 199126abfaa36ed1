/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_FILES_RESULT_H
#define REPORT_FILES_RESULT_H

/* Describes the members of result.json. result.c has the tables, and a test turns them
 * into the published schema. */

/* Types: "text", "truth", "count", "moment", "number?", "texts", "object", "list" (of objects),
 * "enum a b c", "kinds" and "reasons" (of operations), "points" (pairs of numbers) and "figures"
 * (an object of counts). "text?", "count?" and "moment?" may be null. A count beyond 2^53 is a text
 * of its digits. */
struct result_member {
    const char *key; /* NULL ends a table */
    const char *type, *help;
    const struct result_member *members; /* of an object, or of a list's objects */
};

extern const struct result_member result_members[];

#endif
