/* SPDX-License-Identifier: Apache-2.0 */
#ifndef FAULT_COMMANDS_H
#define FAULT_COMMANDS_H

/* The faults of commands such as `tidemark link cut`. They are in the same list as those of verbs,
 * so they overlap, end and are reported by the same rules. A route changes the cluster itself, as
 * its response has to tell the result, and names here the fault that it has begun or ended.
 *
 * A command's fault has one Region or link, and a fixed id such as `command:link.cut:A:B`. A
 * command that ends its fault also ends all others of that kind on that part. Those with further
 * Regions or links go on there.
 *
 * `command` is what a user would type. Each function does nothing if `inject` is NULL. */

#include "chaos/fault/inject.h"

/* Before the link is changed, so that no fault cuts it again. */
void commands_cut(struct inject *inject, const struct cluster_link *link, bool cut,
                  const char *command);
/* The link's toxics were changed. `ends_delays`: that was the command which ends a delay. */
void commands_toxics(struct inject *inject, const struct cluster_link *link, bool ends_delays,
                     const char *command);
/* region->isolated was set. */
void commands_isolate(struct inject *inject, const struct region_process *region,
                      const char *command);
/* Before Toxiproxy's /reset, which ends all that proxies can do. */
void commands_reset_links(struct inject *inject, const char *command);

/* The command has done what `verb` does, which is process.start or process.resume. */
void commands_undo(struct inject *inject, const struct region_process *region,
                   enum scenario_verb verb, const char *command);
/* Ends the faults that this verb has begun; with `table`, only those of that table. False: there
 * was none. */
bool commands_end(struct inject *inject, const struct region_process *region,
                  enum scenario_verb verb, const char *table, const char *command);

/* Each follows the change of the Region's member: settings, stopped, clock, api.faults. */
void commands_setting(struct inject *inject, const struct region_process *region,
                      enum setting setting, const char *command);
void commands_zone(struct inject *inject, const struct region_process *region, uint8_t part_bit,
                   const char *command);
void commands_clock(struct inject *inject, const struct region_process *region, bool sets_offset,
                    bool sets_rate, const char *command);
/* `healed` is what `tidemark api heal` has named; else NULL. */
void commands_api(struct inject *inject, const struct region_process *region,
                  const struct api_fault *healed, const char *command);
/* A fault that is over at once, such as a split. */
void commands_action(struct inject *inject, const struct region_process *region,
                     enum scenario_verb verb, const char *scope, const char *command);

/* Takes each event of the cluster. A process also ends by itself, and the user's program can switch
 * a routing control or disable a key, so these faults begin and end with their events. */
void commands_hear(struct inject *inject, const struct cluster_event *event);
/* That a table has an unusable key may be learnt only later. So such a fault is dated back, though
 * not before `since_ns`. */
void commands_look_at_keys(struct inject *inject, uint64_t since_ns);

#endif
