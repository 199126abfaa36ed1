/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_NEEDS_H
#define HISTORY_NEEDS_H

/* The calls of the user's code to anything but DynamoDB: to AWS's other services, and to the
 * service's instance in another Region. Calls of one kind, from one place, are one *need*. Only
 * their failures are kept one by one. Nothing here has a body, a header or a path. */

#include <stdint.h>

/* Past the first limit, a new need names no resource. Past the others, a run is an error. */
enum { NEEDS_NAMED_MAX = 512, NEEDS_MAX = 1024, NEED_FAILURES_MAX = 1 << 18 };

#define NEED_SERVERS(X)                                                                            \
    X(TIDEMARK, "tidemark")                                                                        \
    X(EMULATOR, "emulator")                                                                        \
    X(INSTANCE, "instance")                                                                        \
    X(NOBODY, "nobody") /* the emulator is not installed */

#define NEED_FAILURES(X)                                                                           \
    X(DOWN, "down")           /* its Region */                                                     \
    X(LINK, "link")           /* was cut, or dropped all packets */                                \
    X(UNSERVED, "unserved")   /* an instance gave a 5xx, or no response */                         \
    X(NOT_FOUND, "not_found") /* the emulator lacks the resource */                                \
    /* The others are Tidemark's own limits. */                                                    \
    X(UNEMULATED, "unemulated")   /* the emulator is missing, or was too slow */                   \
    X(UNSIMULATED, "unsimulated") /* it has reached a Route 53 that routes nobody */

#define NEED_ENUMERATOR(name, text) NEED_BY_##name,
enum need_server : uint8_t { NEED_SERVERS(NEED_ENUMERATOR) };
#undef NEED_ENUMERATOR
#define NEED_ENUMERATOR(name, text) NEED_##name,
enum need_failure_kind : uint8_t { NEED_FAILURES(NEED_ENUMERATOR) };
#undef NEED_ENUMERATOR

#define NEED_DYNAMODB "DynamoDB" /* only for the refused connects of a further instance */
#define NEED_ROUTE53 "Route 53"
#define NEED_ROUTE53_CHANGE "ChangeResourceRecordSets"

struct need {
    uint8_t caller;     /* the index of a Region; SCENARIO_REGION_NONE: a command outside them */
    const char *region; /* that it belongs to, which may not be in the cluster */
    const char *service, *operation, *resource; /* for people; the last two may be NULL */
    enum need_server server;
    uint64_t count;
    uint64_t at_start; /* of those: while an instance started, or from the set-up or the check */
    bool of_further;   /* the instance of a scale-out has made one; a saved run lacks this */
};

struct need_failure {
    uint64_t at_ns;
    uint32_t need; /* its index */
    enum need_failure_kind kind;
    bool of_further; /* the call came from the instance that a scale-out has started */
};

struct needs { /* the failures are in the order of their times */
    struct need *at;
    struct need_failure *failures;
    uint32_t count, cap, failure_count, failure_cap;
};

#define needs_each(need, needs)                                                                    \
    for (const struct need *need = (needs)->at;                                                    \
         need != NULL && need < (needs)->at + (needs)->count; need++)
#define needs_each_failure(failure, needs)                                                         \
    for (const struct need_failure *failure = (needs)->failures;                                   \
         failure != NULL && failure < (needs)->failures + (needs)->failure_count; failure++)

#endif
