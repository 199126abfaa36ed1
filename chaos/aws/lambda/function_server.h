/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_LAMBDA_FUNCTION_SERVER_H
#define AWS_LAMBDA_FUNCTION_SERVER_H

/* The process `tidemark lambda`. It serves the functions of one Region on one port: behind API
 * Gateway for users, or by name for triggers and alarms. It is a process of its own, so that it can
 * run in its Region's network and die with its Region, and no handler can hold up the front door.
 */

#include <jansson.h>
#include <stdint.h>

struct function_server_config {
    json_t *stack;            /* chaos/template/functions.h; each function's code is a folder */
    char *const *environment; /* of the functions' processes */
    int queue_log;            /* queue_log.h; negative: there is none */
    uint16_t port;
    bool by_name;     /* `POST /NAME` calls a function, and is answered as Lambda's Invoke is */
    bool loads_first; /* it loads each handler before it listens, and ends if one does not load */
};

/* Serves until a signal ends it. SIGUSR1 replaces the functions' processes. False: standard error
 * has said why it could not serve. */
bool function_server_run(const struct function_server_config *config);

#endif
