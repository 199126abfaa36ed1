/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_OPERATIONS_OPERATION_READER_H
#define HISTORY_OPERATIONS_OPERATION_READER_H

/* Reads the lines that a program appends to the file in TIDEMARK_OPERATIONS, and joins the start of
 * each operation with its end. docs/reference/operations.md has the format. A line that cannot be
 * read is counted in the log, because the failure that matters may be in it. */

#include "chaos/base/text/mask.h"
#include "chaos/history/attempts.h"
#include "chaos/history/incident.h"
#include "chaos/history/operations/operation_log.h"

enum { OPERATION_LINE_BYTES_MAX = 64 << 10 };

/* The run's clock, by which times of day become its own times. */
struct operation_clock {
    uint64_t began_ns, began_wall_ms;
    const struct incidents *incidents; /* for the steps of the wall clock */
    uint64_t stopped_ns;               /* later starts are ignored, and so are later ends */
    uint64_t now_ns;                   /* later times are mistakes */
};

/* Set the first four members as needed, and zero the rest. */
struct operation_reader {
    struct operation_log *log;
    struct operation_clock clock;
    const struct mask *mask; /* of names and errors; may be NULL */
    struct buf *copy; /* gets each line, masked; may be NULL. One that is too long is empty. */
    uint64_t last_success_ns; /* its end; 0: there is none */
    struct attempts attempts;

    struct buf partial; /* the line that has no newline yet */
    bool skipping;      /* the rest of a line that is too long */
    uint64_t line_count;
    struct buf masked;
    struct known_id *ids; /* open addressing, by hash */
    uint32_t id_count, id_cap;
};

/* Takes the file's next bytes. */
void operation_reader_feed(struct operation_reader *reader, struct bytes chunk);
/* Takes the last line, and adds the operations without an end as unfinished at `ended_ns`. */
void operation_reader_finish(struct operation_reader *reader, uint64_t ended_ns);
/* Gives a new reader the operations that another has seen begin but not end. Its log must number
 * the names as the other's did. */
void operation_reader_copy_open(const struct operation_reader *from, struct operation_reader *to);
uint32_t operation_reader_count_open(const struct operation_reader *reader);
void operation_reader_deinit(struct operation_reader *reader);

#endif
