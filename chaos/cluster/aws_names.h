/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_AWS_NAMES_H
#define CLUSTER_AWS_NAMES_H

/* Tells what a host name of AWS stands for, and to which Region it belongs. Certificates and the
 * sandbox's resolver both ask here, so each name that resolves also verifies. */

#include "conflict/region_id.h"

enum aws_name_kind {
    AWS_NAME_NONE,        /* no name of AWS, or that of a server such as a database */
    AWS_NAME_DYNAMODB,    /* with its streams and searches */
    AWS_NAME_SIMULATED,   /* a service of chaos/aws */
    AWS_NAME_APPLICATION, /* a user's API, function URL or load balancer */
    AWS_NAME_OTHER
};

struct aws_name {
    enum aws_name_kind kind;
    uint16_t region;      /* REGION_ID_NONE: it is a global name of another partition */
    bool is_global;       /* it names no Region */
    struct bytes service; /* all that stands before the Region or the domain */
};

/* `host` may have a port and a last dot. */
struct aws_name aws_names_find(struct bytes host);
/* Appends the most used names of the Region, each with a NUL. One certificate can hold those of all
 * Regions. "*" stands for one label, such as an account. */
void aws_names_list_common(uint16_t region, struct buf *to);

#endif
