/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SCENARIO_REQUEST_LIST_H
#define SCENARIO_REQUEST_LIST_H

/* Reads the HTTP requests that Tidemark sends to a service in place of its users. A request is
 * `METHOD /path [BODY|@FILE]`, and a header is `Name: value`. No text of the user's can end a line
 * of the request's head or set its length, so none can add a second request. */

#include "chaos/scenario/scenario.h"

#define REQUEST_ID_MARK "{id}"
/* Names the user of each of these requests to the load balancer, by a number. */
/* From this number on, the sender's users cover all resolvers, and one of them straggles even if
 * only a thousandth of all users do. */
enum { REQUEST_FIRST_USER = 608 };
#define REQUEST_USER_HEADER "x-tidemark-user"
/* Tells the load balancer the id of each request that has an {id}. */
#define REQUEST_OPERATION_HEADER "x-tidemark-operation"

enum {
    REQUEST_LIST_MAX = 64, /* requests, and also headers */
    REQUEST_TEXT_BYTES_MAX = 64 << 10,
    REQUEST_BODY_BYTES_MAX =
        10 << 20, /* as API Gateway's. These three count after {id} is filled */
    REQUEST_PATH_BYTES_MAX = 8 << 10,
    REQUEST_HEADERS_BYTES_MAX = 32 << 10,
    REQUEST_ID_LEN = 36,
    REQUEST_RATE_DEFAULT = 10,
    REQUEST_RATE_MAX = 1000000,
    REQUEST_TIMEOUT_DEFAULT_S = 30
};

/* All zero: empty. */
struct request_list {
    struct arena arena;
    struct listed_request {
        struct bytes method, path, body; /* the path is percent-encoded */
        bool has_id;                     /* in one of these, or in a header */
    } at[REQUEST_LIST_MAX];
    struct listed_header {
        struct bytes name, value; /* the name is in lower case */
    } headers[REQUEST_LIST_MAX];
    uint32_t count, header_count;
};

void request_list_deinit(struct request_list *list);
/* Add all headers first, because they say whether a body is JSON. Without `reads_files`, the body
 * of @FILE stays empty. False: `error` has the reason, without a newline. */
bool request_list_add_header(struct request_list *list, const char *text, struct buf *error);
bool request_list_add(struct request_list *list, const char *text, bool reads_files,
                      struct buf *error);
/* Adds the headers and the requests of a workload, with the bodies of their files. */
bool request_list_load(struct request_list *list, const struct scenario_workload *workload,
                       struct buf *error);

/* NULL: the user has given no such header. */
const struct listed_header *request_list_find_header(const struct request_list *list,
                                                     const char *name);
/* Returns the value of the workload's header Host, with a sample for each {id}; or NULL. */
const char *request_find_host(const struct scenario_workload *workload, struct arena *arena);
/* Returns the part of a request's text after its path: the body, @FILE or "". */
const char *request_find_body(const char *text);
/* Appends the text with `id` in place of each {id}. */
void request_fill(struct bytes text, const char id[REQUEST_ID_LEN], struct buf *to);

#endif
