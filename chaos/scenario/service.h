/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SCENARIO_SERVICE_H
#define SCENARIO_SERVICE_H

/* The key `service` of a scenario or of a cluster's file: the user's service, and how the load
 * balancer routes users to its instances. Options are put into the same mapping, so one table reads
 * them all.
 */

#include <stdint.h>

#include "conflict/base/arena.h"
#include "conflict/base/bytes.h"

enum { SERVICE_REGIONS_MAX = 8, SERVICE_CHECKERS_MAX = 64 };
enum { SERVICE_TRIAL_MS_MAX = 15000 }; /* for which a further instance waits for its requests */
#define SERVICE_LOG_FORMAT "%s/service-%s.log" /* of a folder and a Region */
#define SERVICE_FURTHER_SUFFIX "-further"      /* after the Region, for a further instance */
#define SERVICE_OF_TEMPLATE "template" /* as its `exec`: the routes of the files of tables */
#define SERVICE_STACKS_FORMAT "%s/.tidemark-functions/stacks.json" /* of the data directory */
#define SERVICE_LACKS_ROUTES                                                                       \
    "the service is `template`, but the files of `tables` have no route to a Lambda function"
#define SERVICE_CHECK_AGENT "tidemark-health-check"
#define SERVICE_ABSENT                                                                             \
    "this cluster has no service: start it with --service, or add the key `service`"

#define SERVICE_PORT_NEEDS_SANDBOX                                                                 \
    "a fixed port needs the sandbox, which gives each instance its own network: add --sandbox "    \
    "or `sandbox: true`"

enum service_policy : uint8_t {
    SERVICE_FAILOVER,
    SERVICE_NEAREST,
    SERVICE_MANUAL,
    SERVICE_WEIGHTED
};
/* SERVICE_TEMPLATE has the defaults of SERVICE_ROUTE53, for what the files of tables lack. */
enum service_preset : uint8_t { SERVICE_QUICK, SERVICE_ROUTE53, SERVICE_TEMPLATE };

/* A Region is its index in the cluster, and a set of Regions has a bit for each index. */
struct service_settings {
    const char *const *exec;                    /* NULL: only `addresses` have an instance */
    bool of_template;                           /* `exec` is only the word SERVICE_OF_TEMPLATE */
    const char *addresses[SERVICE_REGIONS_MAX]; /* HOST:PORT of an instance that the user runs */
    uint8_t regions;                            /* that have an instance; 0: there is no service */
    uint8_t off;                                /* whose routing control begins off */
    enum service_policy policy;
    enum service_preset preset;
    const struct hosted_zone *zone; /* of `records`; NULL: the policy makes one */
    const char *health;             /* a path; NULL: the port must accept */
    const char *host;               /* of the users' requests; NULL: the load balancer's address */
    const char *name;               /* that users ask; may be NULL */
    const char *const *places;      /* a key and its Region in turn, up to a NULL; may be NULL */
    const char *user_header;        /* NULL: each connection is a user */
    uint64_t interval_ns, timeout_ns, threshold, checkers;
    uint64_t least_on; /* routing controls, by ARC's safety rule */
    uint64_t ttl_ns, straggle_ns;
    double stragglers;
    uint64_t start_ns;
    uint64_t port; /* on which each instance listens in its own network; 0: each gets a free one */
    bool scales_out;    /* a phase waits until `scaled_out` */
    bool has_sender;    /* the workload has requests, so Tidemark plays users itself */
    bool sender_judges; /* see scenario_reads_responses */
};

/* Reads {"service": ...} for a cluster of these Regions, which it takes to have a sandbox. Each
 * line of `error` is a mistake. */
[[nodiscard]] bool service_read(struct bytes json, const uint16_t *regions, uint32_t region_count,
                                struct arena *arena, struct buf *error,
                                struct service_settings *ret);
/* Returns the longest time from a Region's failure until the routing has moved its last user. */
uint64_t service_move_ns(const struct service_settings *service);
/* Returns how long an outage must last to show what the routing does: its move, and any return of
 * the users to the failed Region. */
uint64_t service_outage_ns(const struct service_settings *service);
/* "quick", "route53", or "template" for any records. */
const char *service_routing_name(const struct service_settings *service);
bool service_is_path(const char *text);
/* Whether the text has only letters, digits and these further characters. */
bool service_is_word(const char *text, const char *others);
const char *service_policy_name(enum service_policy policy);
/* "policy" or "preset", if the word is one of their values; else NULL. */
const char *service_key_of(const char *word);

#endif
