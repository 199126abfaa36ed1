/* SPDX-License-Identifier: Apache-2.0 */
#ifndef VERDICT_HISTORY_USER_LOG_H
#define VERDICT_HISTORY_USER_LOG_H

/* What the switch has seen: the requests of a service's users, the health checks, and the changes
 * of routing. Requests of one kind and Region that end in the same tenth of a second share a row.
 * So the log grows with time and not with load, and its first and last times stay exact. */

#include <stdbool.h>
#include <stdint.h>

#define USER_KINDS(X)                                                                              \
    X(GOOD, "good")                                                                                \
    X(CLIENT_ERROR, "client_error") /* good; a status from 400 to 499 */                           \
    X(UPGRADED, "upgraded")         /* good; later traffic of its connection is not seen */        \
    X(FAILED, "failed")             /* a status of 500 or above */                                 \
    X(UNANSWERED, "unanswered")     /* or the answer was not whole */                              \
    X(REFUSED, "refused")           /* a connection beyond the switch's limit */                   \
    X(LEFT, "left")                 /* the user closed the connection before USER_PATIENCE_NS */   \
    X(WAITING, "waiting")           /* for longer than that, when the log was read */              \
    X(CHECK_PASSED, "check_passed")                                                                \
    X(CHECK_FAILED, "check_failed")                                                                \
    X(HEALTHY, "healthy")                                                                          \
    X(UNHEALTHY, "unhealthy")                                                                      \
    X(ON, "on")                                                                                    \
    X(OFF, "off")                                                                                  \
    X(ROUTED, "routed")   /* some users are sent to the Region */                                  \
    X(DRAINED, "drained") /* none is any more, stragglers included */                              \
    X(UP, "up")           /* the copy of the service */                                            \
    X(DOWN, "down")                                                                                \
    X(CRASHED, "crashed") /* it ended by itself, or did not start */

#define USER_ENUMERATOR(name, text) USER_##name,
enum user_kind { USER_KINDS(USER_ENUMERATOR) USER_KIND_COUNT };

#define USER_PATIENCE_NS UINT64_C(1000000000)
#define USER_QUICK_NS UINT64_C(250000000)
#define USER_BIN_NS UINT64_C(100000000)
enum { USER_ROWS_MAX = 1 << 20 };

struct user_row {
    uint64_t from_ns, last_ns; /* the start of its first and of its last request */
    uint64_t to_ns;            /* the end of the last. All three are equal in other rows. */
    uint64_t slowest_ns;       /* the longest that one of them took */
    uint32_t count;
    uint8_t region, kind;
};

/* Rows are in the order of to_ns, but for those of one bin. All zero: empty. */
struct user_log {
    struct user_row *rows;
    uint32_t count, cap;
    uint64_t forgotten_ns;  /* earlier requests are missing; 0: none is */
    uint64_t bad_before_ns; /* of a copy: the end of the last bad request before it */
    bool moving;            /* of a copy: not all users have arrived where they are to go */
};

#define user_log_each(row, log)                                                                    \
    for (struct user_row *row = (log)->rows; row != NULL && row < (log)->rows + (log)->count; row++)

static inline bool user_is_request(enum user_kind kind)
{
    return kind <= USER_WAITING;
}

static inline bool user_is_good(enum user_kind kind)
{
    return kind <= USER_UPGRADED;
}

static inline bool user_is_bad(enum user_kind kind)
{
    return kind >= USER_FAILED && kind <= USER_REFUSED;
}

/* Keeps the set of Regions whose state is `kind`: USER_UNHEALTHY or USER_OFF. */
static inline void user_row_track(const struct user_row *row, enum user_kind kind, unsigned *set)
{
    if (row->kind == kind)
        *set |= 1u << row->region;
    else if (row->kind == kind - 1)
        *set &= ~(1u << row->region);
}

void user_log_deinit(struct user_log *log);
/* A full log forgets its older half. */
void user_log_add(struct user_log *log, enum user_kind kind, uint8_t region, uint64_t from_ns,
                  uint64_t to_ns);
/* Fills an empty log with the rows from since_ns on, and the changes that still held then. */
void user_log_copy(const struct user_log *from, uint64_t since_ns, struct user_log *to);
/* Returns an index before which all rows ended earlier than this time. */
uint32_t user_log_find(const struct user_log *log, uint64_t at_ns);
/* Drops the rows of a copy that began after this time. */
void user_log_cut(struct user_log *log, uint64_t until_ns);

#endif
