/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CONTROL_FORGET_H
#define CONTROL_FORGET_H

/* `tidemark region forget R` and POST /v1/regions/{r}/forget. docs/openapi.json has the report's
 * members. Forgetting takes effect at once (forgotten_regions.h). The rest is waiting and counting,
 * so the command can be repeated until its report is complete. */

#include "chaos/cluster/status/positions.h"
#include "chaos/control/control.h"

enum { FORGET_WAIT_MS_DEFAULT = 30000, FORGET_WAIT_MS_MAX = 3600000 };

/* ---- forget_api.c ---- */

/* For a stop or a reset, after positions_stop. cluster->changed tells when a reader of a disk has
 * ended.
 */
void forget_stop(struct cluster *cluster);

/* ---- forget_report.c: from a sample of the survivors ---- */

/* The set of survivors that have removed the Region and will take nothing more from it. */
uint64_t forget_report_settled(const struct region_process *region, const struct positions *sample);
/* The report as far as it is known without the Region's disk. */
json_t *forget_report_new(const struct region_process *region, const struct positions *sample,
                          const struct positions_gap *gap);
/* The input of the disk's reader, and its output (region/process/admin/lost_list.h). */
json_t *forget_report_held(const struct positions *sample);
void forget_report_take_sums(json_t *report, const json_t *sums, const char *file);

#endif
