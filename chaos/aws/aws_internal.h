/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_AWS_INTERNAL_H
#define AWS_AWS_INTERNAL_H

/* What the files of the base share. */

#include "chaos/aws/aws.h"
#include "chaos/base/os/backlog.h"
#include "region/cloudwatch/wire.h"

struct aws_site {
    struct aws_region region;
    struct backlog waiting; /* requests, while the Region is paused or is started on demand */
    struct aws_timer save_timer;
    bool unreadable; /* its file is, and must not be replaced */
};

struct aws_host {
    struct aws_hooks hooks;
    struct door *door;
    const struct aws_service *const *services;
    struct aws_site *sites[CLUSTER_MAX];
    struct users *users; /* read at the first call under --auth */
    struct outcome *outcome;
};

static inline struct aws_host *aws_host_of(const struct cluster *cluster)
{
    return container_of(cluster->aws, struct aws_host, hooks);
}

static inline struct aws_site *aws_site_of(struct aws_region *region)
{
    return container_of(region, struct aws_site, region);
}

#define aws_each_service(service, cluster)                                                         \
    for (const struct aws_service *const *service##_at = aws_host_of(cluster)->services, *service; \
         (service = *service##_at) != NULL; service##_at++)

/* ---- call.c ---- */

bool aws_claims(const struct cluster *cluster, const struct http_request *request);
bool aws_serve(struct region_process *process, struct exchange *exchange);
void aws_serve_waiting(struct aws_region *region);
void aws_drop_calls(struct aws_region *region);

/* ---- protocol.c ---- */

/* The service whose table has the request, or that must refuse it. NULL: there is none. */
const struct aws_service *aws_service_asked(const struct cluster *cluster,
                                            const struct http_request *request);
const struct aws_operation *aws_operation_find(const struct aws_operation *table,
                                               struct bytes name);
/* Sets the call's body and operation. False: it is refused. */
bool aws_read_request(struct aws_call *call);
void aws_respond(struct aws_call *call, const json_t *answer);

/* ---- store.c ---- */

/* The answers for the resources that templates have made. */
extern const struct aws_kind aws_made_kind;
bool aws_load(struct aws_region *region, struct buf *error);
/* Writes the file if a resource has changed. False: errno. */
bool aws_save(struct aws_region *region);
void aws_erase(struct aws_region *region);

/* ---- work.c ---- */

/* After a change of the Region's clock, or of `paused`. */
void aws_adjust_timers(struct aws_region *region);
void aws_end_work(struct aws_region *region);

#endif
