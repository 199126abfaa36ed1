/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLI_COMMAND_H
#define CLI_COMMAND_H

/* The commands that ask a running cluster for something, over its control API. */

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "chaos/base/os/address.h"
#include "chaos/base/os/terminal.h"

#define COMMAND_REPORT_FILE "tidemark-report.html"
#define COMMAND_FOREIGN_ANSWER "the answer is not one of Tidemark's: is this its control address?"

/* What command_fetch learns beside the answer's body. */
struct command_reply {
    unsigned status;   /* of an answer that was returned; else 0 */
    struct buf silent; /* the header x-tidemark-silent; the caller frees it */
    int exit_code;     /* of a command that ends with this request */
};

struct command_options {
    const char
        *control; /* "host:port" or "http://host:port"; NULL: TIDEMARK_CONTROL, or the default */
    bool json;
    const char *since, *out;                  /* report only; NULL: not given */
    bool missing;                             /* conflicts only */
    bool discard_damaged_store, empty;        /* region restart only */
    const char *table;                        /* conflicts and api only; NULL: all tables */
    const char *error, *operations, *percent; /* api only; NULL: not given */
    const char *reason, *index, *key;         /* likewise */
    uint64_t wait_ms;    /* how long the cluster is asked to wait before it answers */
    uint64_t timeout_ms; /* for the answer, beyond wait_ms; 0: two minutes */
    bool quiet;          /* command_fetch only: no message, and an error's body is an answer too */
    json_t **kept;       /* set by command_fetch: the answer goes here, and is not printed */
    struct command_reply *reply; /* command_fetch only; may be NULL */
};

/* words[0] is the command. Returns the exit code; messages go to standard error. */
int command_run(const struct command_options *options, const char *const *words, int word_count);
/* The control address as the user has named it, by option or variable, or else the default. */
const char *command_control(const struct command_options *options);
/* "http://host:port/", "host:port" or a name that needs a resolver, to numbers. */
bool command_find_address(const char *text, char ret[ADDRESS_MAX]);
/* One request. NULL: a message on standard error has said why there is no answer. */
json_t *command_fetch(const struct command_options *options, const char *method, const char *path,
                      const char *body);

#endif
