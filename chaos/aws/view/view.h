/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_VIEW_VIEW_H
#define AWS_VIEW_VIEW_H

/* Keeps a Region's list of resources (region/table/resource.h) current. A running Region gets each
 * new list by a call, one at a time. A new process gets the list in its environment, so it never
 * serves a table whose key is disabled. */

#include "chaos/aws/aws.h"
#include "region/table/resource.h"

/* With the longest names, all rows together still fit RESOURCES_BYTES_MAX. */
enum { VIEW_KEYS_MAX = 500, VIEW_ALIASES_MAX = 250, VIEW_STREAMS_MAX = 200, VIEW_TABLES_MAX = 32 };
enum { VIEW_PAUSES_MAX = 16 };

/* It serves no call. Its row must come before those of its users. */
extern const struct aws_service aws_view;

struct view_row {
    const char *target;
    enum key_state state;
    uint64_t lost_ms, end_ms, regions;
};
/* NULL removes the row. A wipe and a reset remove all rows but those of faults. */
void view_set(struct aws_region *region, enum resource_kind kind, const char *name,
              const struct view_row *row);
/* Tells all Regions, also later ones, whether this one is disabled. A repeat keeps the time. */
void view_set_disabled(struct aws_region *region, bool disabled);
/* Borrowed: an object whose keys are the names of the rows. It may be NULL. */
json_t *view_rows(struct aws_region *region, enum resource_kind kind);
/* Whether the Region has the present list, or is not there to be told. Takes NULL. */
bool view_is_settled(struct aws_region *region);
/* Only while it is not settled. `told` is false if the Region stops first. */
void view_wait(struct aws_region *region, void (*done)(void *context, bool told), void *context);
/* For a handler to return: the call is answered once the Region has the list. Takes `answer`. */
json_t *view_answer(struct aws_call *call, json_t *answer);
/* Whether the Region has said that the table's key failed, since the table got its row. */
bool view_saw_keyless(struct aws_region *region, const char *table);
/* Likewise, that its replica of the table was paused. */
bool view_saw_paused(struct aws_region *region, const char *table);
/* Likewise, that it was disabled. */
bool view_saw_disabled(struct aws_region *region);

#endif
