/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_MONITOR_H
#define REGION_MONITOR_H

/* What a Region measures of its tables: CloudWatch's metrics (series.h), the keys of Contributor
 * Insights (contributors.h), and the sightings of `tidemark access watch` (sighting.h). The monitor
 * only observes: no answer of DynamoDB depends on it, and nothing of it is stored.
 *
 * Whoever runs the Region owns the monitor, and lends it to the core by region_config.monitor.
 * The core reports what operations consume. The owner reports time, and the answers that clients
 * get. Requests of the table loader are left out. */

#include "region/monitor/contributors.h"
#include "region/monitor/series.h"
#include "region/op/capacity.h"
#include "region/op/op.h"
#include "region/table/insight.h"

/* For the keys of all tables: those that are being counted, and those of past minutes. */
enum { MONITOR_KEY_BYTES_MAX = 64 * 1024 * 1024, MONITOR_PAST_KEY_BYTES_MAX = 32 * 1024 * 1024 };

enum { MONITOR_SKIPPED_MINUTES_MAX = 1440 }; /* that are filled after one jump of the clock */

struct monitor;

struct monitor *monitor_new(uint16_t region, uint64_t series_bytes_max);
struct monitor *monitor_free(struct monitor *monitor);

/* ---- The owner ---- */

uint64_t monitor_minute(const struct monitor *monitor);
/* Of the Region's clock. With a core, call region_turn_minute instead. */
void monitor_set_minute(struct monitor *monitor, uint64_t minute);
/* A client has its answer, whether the operation came to the core or not. */
void monitor_answered(struct monitor *monitor, const struct op *op, uint64_t latency_ns,
                      op_find_table *find, void *context);
/* Whether any series can have the operation as its dimension Operation. */
bool monitor_measures(enum op_kind kind);
/* So many changes were too large for the table's Kinesis stream. */
void monitor_skipped(struct monitor *monitor, struct bytes table, uint64_t changes);

/* `watch` is the number of the watch that runs, or 0. Hot keys are counted by the seconds of
 * mono_ns. */
void monitor_set_watch(struct monitor *monitor, uint64_t watch, uint64_t mono_ns);
/* The lines of sighting.h that have come up. The owner sends them on and empties the buffer. */
struct buf *monitor_sightings(struct monitor *monitor);

/* ---- The core ---- */

/* An operation on items has been planned. Asks it to keep the account that monitor_end needs. */
void monitor_begin(struct monitor *monitor, struct op *op);
/* It has been carried out, or throttled. `of_page` is the table of a Query or Scan. */
void monitor_end(struct monitor *monitor, const struct op *op, const struct table *of_page);
/* One charge of a write that came from another Region. */
void monitor_replicated(struct monitor *monitor, const struct table *table,
                        const struct capacity_charge *charge);
void monitor_expired(struct monitor *monitor, const struct table *table, uint64_t items);
/* So many writes have become durable in the peer, lag_ns after they were made here. */
void monitor_arrived(struct monitor *monitor, const struct table *table, uint16_t peer,
                     uint64_t lag_ns, uint64_t writes);
/* Sets the table's gauges for this minute. A minute that is `skipped` keeps those that it has. */
void monitor_measure(struct monitor *monitor, const struct table *table, bool skipped);
/* How many of the minutes before this one are to be filled, if the clock jumps there now. The
 * tables must have been measured. The new points take at most an eighth of the series' limit. */
uint64_t monitor_minutes_to_fill(const struct monitor *monitor, uint64_t minute);
/* Forgets the keys of the tables that were not measured since the last call. Their series stay. */
void monitor_forget_unmeasured(struct monitor *monitor);

/* ---- Readers ---- */

struct series_store *monitor_series(struct monitor *monitor);
/* The series of PutMetricData. They have their own store, with the same limit, so that a client
 * cannot push out the samples that auto scaling needs. */
struct series_store *monitor_custom_series(struct monitor *monitor);
/* `index` is empty for the table. NULL unless Contributor Insights is on there. */
struct contributors *monitor_contributors(struct monitor *monitor, const struct table *table,
                                          struct bytes index, enum insight_rule rule);

#endif
