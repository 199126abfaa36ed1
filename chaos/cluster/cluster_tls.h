/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_CLUSTER_TLS_H
#define CLUSTER_CLUSTER_TLS_H

/* The certificates of a cluster, in its data directory:
 *
 *     tls/clients/        --tls auto: ca.crt and ca.key, which stay from one start to the next so
 *                         that programs can go on trusting them; tls.crt and tls.key
 *     tls/peers/REGION/   --peer-tls: ca.crt, tls.crt and tls.key. Their CA is new at each start,
 *                         and its key is only in memory
 *
 * With --tls, the front door and the Regions' ports take plain HTTP too, as AWS's endpoints do. The
 * harness's own requests use that. */

#include <jansson.h>

#include "chaos/base/text/text.h"
#include "chaos/cluster/config/config.h"
#include "net/tls/issuer.h"

struct cluster_tls {
    /* For clients; absolute paths. ca_file is NULL if the user's directory has none. */
    char *certificate_file, *key_file, *ca_file; /* NULL: no TLS */
    char *door_certificate_file,
        *door_key_file;    /* the same, but also for a sandbox without --tls */
    struct issuer *issuer; /* for AWS's rarer names; NULL: the CA is not ours */
    struct certificate clients_authority;

    char *peers_directory; /* NULL: no mutual TLS */
    struct certificate peers_authority;
    uint64_t issued; /* the Regions that have their files, as a set of conflict/home.h */
};

/* False: `error` says why. cluster_tls_deinit is due in both cases. */
[[nodiscard]] bool cluster_tls_init(struct cluster_tls *tls, const struct config *config,
                                    const char *data, struct buf *error);
void cluster_tls_deinit(struct cluster_tls *tls);

/* Makes the Region's files for --peer-tls, unless it has them or needs none. */
[[nodiscard]] bool cluster_tls_add_region(struct cluster_tls *tls, uint16_t region,
                                          struct buf *error);
/* Adds the options of the Region's process. */
void cluster_tls_arguments(const struct cluster_tls *tls, uint16_t region, struct text_list *argv);

/* "https" or "http": what clients are told to use. */
const char *cluster_tls_scheme(const struct cluster_tls *tls);
/* Adds the member "tls", {"ca_file": PATH or null}, if clients have TLS. Returns the object. */
json_t *cluster_tls_describe(const struct cluster_tls *tls, json_t *object);

#endif
