/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_RECORDS_H
#define REGION_RECORDS_H

/* The page of a GetRecords. The shards of a generation share their partition's history, and each
 * shows the records of its key range. Readers take an empty page for the shard's present end, so
 * the history is read on until the page has a record. */

#include "region/op/op_stream.h"
#include "region/state/fetch.h"
#include "region/state/request.h"

extern const char RECORDS_TRIMMED[];

/* Reads the history from the request's iterator up to `last`. */
void records_read(struct region *region, struct request *request, uint32_t partition, uint64_t last,
                  uint32_t count_max, read_rows *take);
/* SizeBytes, by the schema and the view of `ask`. */
size_t records_size(const struct op_stream *ask, const struct op_record *record);
/* Fills the page of op_stream.reading, and settles the request. */
void records_begin(struct region *region, struct request *request);

#endif
