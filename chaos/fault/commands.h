/* SPDX-License-Identifier: Apache-2.0 */
#ifndef FAULT_COMMANDS_H
#define FAULT_COMMANDS_H

/* The faults of commands such as `tidemark link cut`. A command lists its fault and begins its
 * verb, as a scenario does. So all faults overlap, end and are reported by the same rules.
 *
 * A command's fault has one Region or link, and a fixed id such as `command:link.cut:A:B`. A
 * command that ends its fault also ends all others of that kind on that part. Those with further
 * Regions or links go on there. `command` is what a user would type. */

#include "chaos/fault/inject.h"

/* Waits for a running Region to take what a command has set. */
struct command_wait {
    /* Gets the Region's response. If that is not a 200, the fault stays and is sent again. */
    void (*done)(struct command_wait *wait, const struct http_answer *response);
    struct list link; /* the rest is for fault_target.c */
    int topic;
    uint64_t version;
};

void commands_cut(struct inject *inject, const struct cluster_link *link, bool cut,
                  const char *command);
/* Replaces the link's usual delay. A delay of 0 also ends those of verbs. */
void commands_delay(struct inject *inject, struct cluster_link *link, uint64_t delay_ms,
                    uint64_t jitter_ms, const char *command);
void commands_isolate(struct inject *inject, const struct region_process *region, bool isolated,
                      const char *command);

/* False: the Region's state does not allow it, and `error` says why. */
typedef bool commands_process_fn(struct inject *inject, struct region_process *region,
                                 const char *command, struct buf *error);
commands_process_fn commands_kill, commands_pause, commands_resume, commands_restart,
    commands_restart_empty;

void commands_setting(struct inject *inject, const struct region_process *region,
                      enum setting setting, struct setting_value value, const char *command,
                      struct command_wait *wait);
void commands_zone(struct inject *inject, const struct region_process *region, uint8_t part_bit,
                   bool stops, const char *command, struct command_wait *wait);
/* NULL leaves the offset or the rate as it is. For a dead Region, `wait` is NULL. */
void commands_clock(struct inject *inject, const struct region_process *region,
                    const int64_t *offset_ms, const int64_t *rate_ppm, const char *command,
                    struct command_wait *wait);

/* Adds the error or delay to region->api.faults, or ends those that `given` matches. False: the
 * list is full. region_api_tell waits for the Region. */
bool commands_api(struct inject *inject, struct region_process *region, enum api_fault_verb verb,
                  const struct api_fault *given, const char *command);
void commands_kill_service(struct inject *inject, const struct region_process *region,
                           const char *command);
/* Ends the faults of this verb; with `table`, only those of that table. False: there was none. */
bool commands_end(struct inject *inject, const struct region_process *region,
                  enum scenario_verb verb, const char *table, const char *command);

/* ---- Changes that no verb makes. They are listed afterwards, and `inject` may be NULL. ---- */

/* A client of Toxiproxy's API has changed the link's toxics. */
void commands_toxics(struct inject *inject, const struct cluster_link *link, const char *command);
/* Toxiproxy's /reset is about to end all that proxies can do. */
void commands_reset_links(struct inject *inject, const char *command);
/* The Region has carried out an action that leaves no state, such as a split. */
void commands_action(struct inject *inject, const struct region_process *region,
                     enum scenario_verb verb, const char *scope, const char *command);
/* Takes each event of the cluster. A process also ends by itself, and the user's program can switch
 * a routing control or disable a key, so these faults begin and end with their events. */
void commands_hear(struct inject *inject, const struct cluster_event *event);
/* That a table has an unusable key may be learnt only later. So such a fault is dated back, though
 * not before `since_ns`. */
void commands_look_at_keys(struct inject *inject, uint64_t since_ns);

#endif
