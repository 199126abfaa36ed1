/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/control/monitor/recount.h"

#include <jansson.h>
#include <signal.h>
#include <stdio.h>

#include "chaos/cluster/region_call.h"
#include "chaos/cluster/store_reader.h"
#include "chaos/fault/disk.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

struct recount {
    struct replica_history *replicas;
    struct evidence_loss loss;
    uint64_t living;
    recount_done *done;
    void *context;
    struct process *process;
    bool asks_strays; /* before the status */
    uint64_t count;
    json_t *strays;
    char error[512];
};

void recount_stop(struct recount *recount)
{
    if (recount != NULL && recount->process != NULL)
        process_signal(recount->process, SIGKILL);
}

bool recount_is_over(const struct recount *recount)
{
    return recount == NULL || recount->process == NULL;
}

/* The process has been reaped: whatever is to be told is known. */
static void on_exited(void *context, const char *failure)
{
    struct recount *recount = context;
    recount->process = NULL;
    if (failure != NULL)
        snprintf(recount->error, sizeof(recount->error), "%s", failure);
    recount->done(recount->context, recount->count, recount->error);
}

static const char *on_answer(void *context, const struct http_answer *answer)
{
    struct recount *recount = context;
    if (recount->asks_strays) {
        recount->asks_strays = false;
        recount->strays = region_call_json(answer);
        return "/tidemark/status";
    }
    struct region_status *status cleanup(status_release) = region_call_status(answer);
    struct buf why cleanup(buf_deinit) = {0};
    if (status->json != NULL) {
        replica_history_read_disk(recount->replicas, &recount->loss, status);
        recount->count = replica_history_count_lost(recount->replicas, recount->living, &why);
    } else {
        buf_append_text(&why, "the logs of the lost data could not be read");
    }
    if (recount->count == UINT64_MAX)
        snprintf(recount->error, sizeof(recount->error), "%s", buf_text(&why));
    return NULL;
}

json_t *recount_strays(const struct recount *recount)
{
    return recount == NULL ? NULL : recount->strays;
}

struct recount *recount_begin(struct cluster *cluster, struct replica_history *replicas,
                              const struct evidence_loss *loss, uint64_t living, recount_done *done,
                              void *context)
{
    struct recount *recount = xcalloc(1, sizeof(*recount));
    *recount = (struct recount){.replicas = replicas,
                                .loss = *loss,
                                .living = living,
                                .done = done,
                                .context = context,
                                .asks_strays = cluster->config->homes != NULL,
                                .count = UINT64_MAX};
    const struct store_read read = {DISK_ASIDE,
                                    recount->asks_strays ? "/tidemark/strays" : "/tidemark/status",
                                    on_answer, on_exited, recount};
    recount->process = store_reader_start(&cluster->regions[loss->region], read);
    if (recount->process == NULL)
        free(steal(&recount));
    return recount;
}

void recount_free(struct recount *recount)
{
    if (recount == NULL)
        return;
    check(recount_is_over(recount));
    json_decref(recount->strays);
    free(recount);
}
