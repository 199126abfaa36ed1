/* SPDX-License-Identifier: Apache-2.0 */
/* Attaches the resource policies of a table's replicas and of their streams. They come after the
 * items have reached all replicas, because a policy may deny replication. */

#include "chaos/tables/load_internal.h"

static void attach_from(struct load_job *job, uint32_t replica);

static void on_stream_attached(void *context, const struct caller_reply *reply)
{
    struct load_job *job = context;
    if (job_heard(job, reply))
        attach_from(job, job->replica + 1);
}

static void on_described(void *context, const struct caller_reply *reply)
{
    struct load_job *job = context;
    json_t *arn = json_object_get(json_object_get(reply->json, "Table"), "LatestStreamArn");
    if (!job_heard(job, reply))
        return;
    if (arn == NULL)
        job_fail(job, "it has a policy for its stream, but no stream");
    else
        job_send(job, "PutResourcePolicy",
                 json_pack("{s:O, s:s}", "ResourceArn", arn, "Policy",
                           job->plan->replicas[job->replica].policies.of_stream),
                 on_stream_attached);
}

static void on_table_attached(void *context, const struct caller_reply *reply)
{
    struct load_job *job = context;
    if (!job_heard(job, reply))
        return;
    if (job->plan->replicas[job->replica].policies.of_stream != NULL)
        job_ask(job, "DescribeTable", on_described);
    else
        attach_from(job, job->replica + 1);
}

static void attach_from(struct load_job *job, uint32_t replica)
{
    for (; replica < job->plan->replica_count; replica++) {
        const struct replica_policies *policies = &job->plan->replicas[replica].policies;
        job_advance(job, replica);
        if (policies->of_table != NULL) {
            job_send(job, "PutResourcePolicy",
                     job_resource(job, "Policy", json_string(policies->of_table)),
                     on_table_attached);
            return;
        }
        if (policies->of_stream != NULL) {
            job_ask(job, "DescribeTable", on_described);
            return;
        }
    }
    job_unmark(job);
}

void job_attach_policies(struct load_job *job)
{
    attach_from(job, 0);
}
