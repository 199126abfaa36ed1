/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_SUMMARY_NEEDS_H
#define REPORT_SUMMARY_NEEDS_H

/* Words the calls of the user's code to anything but DynamoDB (chaos/history/needs.h): what each
 * Region needs from another, what the emulator lacked, and the calls that are causes. */

#include "chaos/report/summary/summary.h"

/* Lists the calls from one Region to another, also those to DynamoDB. The lists of several runs may
 * be joined. */
json_t *needs_list(const struct outcome *outcome);
/* Returns a note for each pair of Regions in such a list. A call has its highest counts of any
 * run. */
json_t *needs_notes(const json_t *list);
/* Adds the names of the services that the emulator has served to this set. */
void needs_add_emulated(const struct outcome *outcome, json_t *services);

void summary_needs(struct summary *summary);
/* Adds the cause for each blame of this victim, and returns whether there is one. */
bool summary_blames(struct summary *summary, enum blame_victim victim);

#endif
