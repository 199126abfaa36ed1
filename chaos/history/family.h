/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_FAMILY_H
#define HISTORY_FAMILY_H

/* A replica that is disassociated becomes a table with a new id. The tables that come from one
 * global table are a `family`, and they share the writes from before the split. Each write is
 * judged in one of them: in the table that its answer named, but for these cases.
 *
 *   the named table                        the write is judged in
 *   lacks the write                        the relative that has it
 *   was lost                               a relative that had it afterwards
 *   is the first one, and was deleted      a relative that was lost afterwards, if none outlived it
 *
 * The first case is a write that a replica took in the last moments of its membership. */

#include "chaos/history/versions.h"

/* `table` is the number of the named table; the result is that of the table to judge in. It may set
 * versions->writes_moved. */
uint32_t family_choose_table(struct versions *versions, uint32_t table, uint32_t partition,
                             struct version version);

#endif
