/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_TEXT_REFUSAL_H
#define BASE_TEXT_REFUSAL_H

/* Lists the reasons for which a command or the control API refuses. Programs read a reason's code,
 * which is its name in lower case, so a released name stays. The words of a message may change.
 *
 *     X(name, HTTP status, meaning)     status 0: only commands give this code
 *
 * docs/reference/refusals.md is made from this table. */

#include "chaos/base/text/text_output.h"

// clang-format off
#define REFUSAL_MAP(X)                                                                             \
    X(BAD_VALUE, 400, "A value, a parameter or the request's body is invalid.")                    \
    X(CONFLICTING_OPTIONS, 400,                                                                    \
      "Two options cannot be combined, or an option requires another that is missing.")            \
    X(BAD_FILE, 400,                                                                               \
      "An input file, such as a template, cannot be read or has a mistake. A mistake in the "      \
      "cluster's configuration file gives `bad_setting` instead.")                                 \
    X(TOO_MANY, 400, "The request exceeds a limit, for example by naming too many tables.")        \
    X(FOREIGN_REQUEST, 403,                                                                        \
      "The request looks like a browser's cross-site request, or its host name is not allowed. "   \
      "To allow a host name, use `up --allow-host`.")                                              \
    X(UPSTREAM_NOT_ALLOWED, 403,                                                                   \
      "A Toxiproxy proxy's `upstream` is not one of the cluster's ports, and the control API "     \
      "listens beyond loopback. To allow the port, use `up --allow-port`.")                        \
    X(LINK_IS_FIXED, 403,                                                                          \
      "You tried to delete a Toxiproxy proxy that links two Regions, or to change its "            \
      "addresses.")                                                                                \
    X(NO_SUCH_ROUTE, 404, "The control API has no such path.")                                     \
    X(NO_SUCH_REGION, 404,                                                                         \
      "The Region in the request, or in `drill --lose`, is not in the cluster.")                   \
    X(NO_SUCH_TABLE, 404, "There is no such table, index or stream.")                              \
    X(NOT_FOUND, 404, "There is no such saved run, fault, Toxiproxy proxy or toxic.")              \
    X(WRONG_METHOD, 405, "The path does not take this method.")                                    \
    X(ALREADY_EXISTS, 409, "A Toxiproxy proxy or toxic already has this name.")                    \
    X(BUSY, 409,                                                                                   \
      "The cluster is busy, for example with `tidemark heal` or with loading tables. Try again "   \
      "later.")                                                                                    \
    X(IN_A_RUN, 409,                                                                               \
      "A drill or a scenario controls this cluster, which therefore refuses requests such as "     \
      "stop, reset and heal.")                                                                     \
    X(LIMIT_REACHED, 409,                                                                          \
      "The cluster has too many faults, recorded operations or Regions. The message gives the "    \
      "limit.")                                                                                    \
    X(NO_SERVICE, 409,                                                                             \
      "The cluster has no `--service`, or the chosen Region runs no instance of your service.")    \
    X(NOT_ENABLED, 409,                                                                            \
      "The cluster was started without an option that the request needs, such as `--dax` or "      \
      "`--allow-reset`.")                                                                          \
    X(NOT_BEGUN, 409,                                                                              \
      "The search or the run has not reached the step that the request needs.")                    \
    X(REGION_NOT_RUNNING, 409, "The Region is dead, paused or starting.")                          \
    X(ROUTING_CONTROL, 409,                                                                        \
      "You cannot switch this ARC routing control: a safety rule forbids it, or the fault "        \
      "`route.off` keeps it off.")                                                                 \
    X(NO_EFFECT, 409, "The fault could not be injected, or had no effect.")                        \
    X(SUPERSEDED, 409,                                                                             \
      "A newer request has replaced yours. For example, a second `tidemark access watch` ends "    \
      "the first.")                                                                                \
    X(WRONG_STATE, 409,                                                                            \
      "The current state of a Region, a table or a table's [home rules](home-rules.md) does not "  \
      "allow the request. The message says why.")                                                  \
    X(CURSOR_EXPIRED, 410,                                                                         \
      "The cursor for the next page of a list has expired, or was already used. Start again "      \
      "from the first page.")                                                                      \
    X(BODY_TOO_LARGE, 413, "The request's body is too large for this path.")                       \
    X(ASSERTION_FAILED, 417,                                                                       \
      "The request has `assert=true`, and the assertion failed. For example, a threshold was "     \
      "missed, or the result is incomplete.")                                                      \
    X(FAILED, 500,                                                                                 \
      "Tidemark accepted the request, but could not complete it. The message says why.")           \
    X(REGION_REFUSED, 500, "The control API passed the request on to a Region, which refused it.") \
    X(SERVICE_FAILED, 500, "An instance of your service exited, or did not respond in time.")      \
    X(STARTING, 503, "The cluster is not ready yet.")                                              \
    X(INTERRUPTED, 503, "The cluster is stopping, or is being reset.")                             \
    X(NO_RESPONSE, 503,                                                                            \
      "A Region did not respond. It may still have carried out the request.")                      \
    X(OVERLOADED, 503, "Too many requests are waiting, or the result is too large.")               \
    X(TIMED_OUT, 503, "The cluster took too long, for example to heal, to converge or to stop.")   \
    X(BAD_OPTION, 0, "An option is unknown, ambiguous, or lacks its value.")                       \
    X(BAD_USAGE, 0,                                                                                \
      "A subcommand or an argument is missing or unknown, or there are too many arguments.")       \
    X(BAD_SETTING, 0,                                                                              \
      "A setting of the cluster is invalid. It may come from an option, an environment variable "  \
      "or the configuration file.")                                                                \
    X(CANNOT_WRITE, 0, "A file or a directory for the output cannot be written.")                  \
    X(NO_CLUSTER, 0,                                                                               \
      "The command cannot reach a cluster. The message gives the address that it tried.")          \
    X(FOREIGN_RESPONSE, 0,                                                                         \
      "`--control` points at another release of Tidemark, or at a server that is not the "         \
      "control API.")                                                                              \
    X(START_FAILED, 0, "The cluster could not start.")                                             \
    X(NO_SUCH_OUTAGE, 0, "You gave the drill an unknown outage name.")                             \
    X(NO_REPLICA, 0,                                                                               \
      "The drill would take down a Region whose tables have no replicas in other Regions.")        \
    X(NO_HOME_RULES, 0,                                                                            \
      "An option such as `drill --routed` needs [home rules](home-rules.md). There are none, or "  \
      "none makes the failing Region a home.")                                                     \
    X(THRESHOLD_NOT_JUDGED, 0,                                                                     \
      "A drill's threshold applies to none of the chosen outages. For example, `--rpo` does not "  \
      "apply to the outage `hang`.")
// clang-format on

enum refusal {
#define X(name, status, meaning) REFUSAL_##name,
    REFUSAL_MAP(X)
#undef X
        REFUSAL_COUNT
};

struct phrase refusal_code(enum refusal refusal);
int refusal_status(enum refusal refusal);
const char *refusal_meaning(enum refusal refusal);

#endif
