/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a Region's standing faults equal to site->api.faults. A new process gets them in its
 * environment. A running one gets the whole list, one request at a time, so that an older list
 * never overtakes a newer one. */

#include "chaos/live/cluster/cluster.h"

#include "conflict/base/alloc.h"

enum { ANSWER_MS_MAX = 5000 };

static void end_waits(struct site *site, bool told)
{
    outages_update(site);
    for (struct list *link; (link = list_take(&site->api.waits)) != NULL;) {
        struct cluster_wait *wait = container_of(link, struct cluster_wait, link);
        wait->done(wait, told);
    }
}

bool site_api_settled(const struct site *site)
{
    return site->process == NULL || (!site->api.untold && !site->api.telling);
}

static void on_answer(void *context, const struct http_answer *answer)
{
    struct site *site = context;
    site->api.telling = false;
    if (answer->status == 200) {
        site_api_tell(site, NULL);
        return;
    }
    site->api.untold = true;
    end_waits(site, site_api_settled(site));
}

void site_api_tell(struct site *site, struct cluster_wait *wait)
{
    if (wait != NULL)
        list_append(&site->api.waits, &wait->link);
    if (site_api_settled(site)) {
        end_waits(site, true);
        return;
    }
    if (site->api.telling)
        return;
    char *rules = api_fault_rules(&site->api.faults);
    const struct client_call call = {.method = bytes_literal("PUT"),
                                     .path = bytes_literal("/tidemark/standing-faults"),
                                     .body = bytes_text(rules),
                                     .timeout_ms = ANSWER_MS_MAX};
    site->api.untold = false;
    site->api.telling = true;
    outages_update(site);
    client_send(site->admin, &call, on_answer, site);
    free(rules);
}
