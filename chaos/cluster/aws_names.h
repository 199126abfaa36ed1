/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_AWS_NAMES_H
#define CLUSTER_AWS_NAMES_H

/* The host names that AWS has for the services that a cluster serves. Certificates and the
 * sandbox's resolver both use this table, so each name that resolves also verifies. */

#include "conflict/region_id.h"

struct aws_name {
    uint16_t region; /* REGION_ID_NONE: it is no such name */
    bool dynamodb;   /* with its streams and searches */
};

struct aws_name aws_names_find(const char *host);
/* Appends the Region's names, each with a NUL. "*" stands for one label, such as an account. */
void aws_names_list(uint16_t region, struct buf *to);
/* Appends only the most used ones, of which one certificate can hold those of all Regions. */
void aws_names_list_common(uint16_t region, struct buf *to);

#endif
