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
    X(BAD_VALUE, 400, "A value, a parameter or the body is not what was expected.")                \
    X(CONFLICTING_OPTIONS, 400, "Two options exclude each other, or one needs another.")           \
    X(BAD_FILE, 400,                                                                               \
      "An input file, such as a template, cannot be read or has a mistake. A mistake in the "      \
      "cluster's configuration file gives `bad_setting` instead.")                                 \
    X(TOO_MANY, 400, "The request exceeds a limit, such as the number of thresholds in a report.") \
    X(FOREIGN_REQUEST, 403,                                                                        \
      "A web page of another site seems to have sent the request. Or the request uses a host "     \
      "name that you have not allowed with `up --allow-host`.")                                    \
    X(UPSTREAM_NOT_ALLOWED, 403,                                                                   \
      "The `upstream` of a Toxiproxy proxy is neither a port of the cluster nor one that `up "     \
      "--allow-port` lists.")                                                                      \
    X(LINK_IS_FIXED, 403,                                                                          \
      "This Toxiproxy proxy is the link between two Regions, so you cannot delete it or change "   \
      "its addresses.")                                                                            \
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
      "A drill or a scenario controls this cluster, so you cannot, for example, stop, reset or "   \
      "heal it.")                                                                                  \
    X(LIMIT_REACHED, 409,                                                                          \
      "The cluster has too many faults, recorded operations or Regions. The message gives the "    \
      "limit.")                                                                                    \
    X(NO_SERVICE, 409,                                                                             \
      "The command needs your service, but none was started with `--service`, or none runs in "    \
      "that Region.")                                                                              \
    X(NOT_ENABLED, 409,                                                                            \
      "The cluster was started without an option that the request needs, such as `--dax` or "      \
      "`--allow-reset`.")                                                                          \
    X(NOT_BEGUN, 409,                                                                              \
      "The request comes too early. For example, it asks for the result of a test run that has "   \
      "not ended.")                                                                                \
    X(REGION_NOT_RUNNING, 409, "The Region is dead, paused or starting.")                          \
    X(ROUTING_CONTROL, 409,                                                                        \
      "You cannot switch this ARC routing control: a safety rule forbids it, or the fault "        \
      "`route.off` keeps it off.")                                                                 \
    X(NO_EFFECT, 409, "The fault could not be injected, or had no effect.")                        \
    X(SUPERSEDED, 409,                                                                             \
      "A newer request has replaced yours. For example, a second `tidemark access watch` ends "    \
      "the first.")                                                                                \
    X(WRONG_STATE, 409,                                                                            \
      "The request is not possible in the current state of the Region, the table or its [home "    \
      "rules](home-rules.md). The message says why.")                                              \
    X(CURSOR_EXPIRED, 410,                                                                         \
      "The cursor for the next page of a list has expired, or was already used. Start again "      \
      "from the first page.")                                                                      \
    X(BODY_TOO_LARGE, 413, "The body is larger than the route allows.")                            \
    X(ASSERTION_FAILED, 417,                                                                       \
      "The request has `assert=true`, and the result did not pass. For example, a threshold is "   \
      "not met, or the result is incomplete.")                                                     \
    X(FAILED, 500,                                                                                 \
      "Tidemark accepted the request, but could not complete it. The message says why.")           \
    X(REGION_REFUSED, 500, "The control API passed the request on to a Region, which refused it.") \
    X(SERVICE_FAILED, 500, "An instance of the service ended, or did not respond in time.")        \
    X(STARTING, 503, "The cluster is not ready yet.")                                              \
    X(INTERRUPTED, 503, "The cluster is stopping, or is being reset.")                             \
    X(NO_RESPONSE, 503,                                                                            \
      "A Region did not respond. It may still have carried out the request.")                      \
    X(OVERLOADED, 503, "Too many requests are waiting, or the result is too large.")               \
    X(TIMED_OUT, 503, "The cluster did not reach the wanted state in time.")                       \
    X(BAD_OPTION, 0, "An option is unknown, ambiguous, or lacks its value.")                       \
    X(BAD_USAGE, 0,                                                                                \
      "A subcommand or an argument is missing or unknown, or there are too many arguments.")       \
    X(BAD_SETTING, 0,                                                                              \
      "A cluster setting is wrong in an option, an environment variable or the configuration "     \
      "file.")                                                                                     \
    X(CANNOT_WRITE, 0, "A file or a directory for the output cannot be written.")                  \
    X(NO_CLUSTER, 0, "No cluster responds at the address.")                                        \
    X(FOREIGN_RESPONSE, 0,                                                                         \
      "The server at the address of `--control` is not Tidemark's control API, or belongs to "     \
      "another release.")                                                                          \
    X(START_FAILED, 0, "The cluster could not start.")                                             \
    X(NO_SUCH_OUTAGE, 0, "A drill has no outage of this name.")                                    \
    X(NO_REPLICA, 0, "No table of the failing Region has a replica elsewhere.")                    \
    X(NO_HOME_RULES, 0,                                                                            \
      "An option such as `--routed` needs [home rules](home-rules.md), but no rule makes the "     \
      "failing Region the home of any item.")                                                      \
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
