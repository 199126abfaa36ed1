/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/aws/lambda/function_hosts.h"

#include <errno.h>
#include <unistd.h>

#include "chaos/aws/lambda/deployment.h"
#include "chaos/base/os/network.h"
#include "chaos/base/os/program_output.h"
#include "chaos/base/text/file.h"
#include "chaos/workload/clients/exec.h"

struct function_hosts {
    struct text_list words, environment;
    struct function_host {
        char address[ADDRESS_MAX];
        int port_claim;
        char *log;               /* NULL: the Region has no host */
        struct network *network; /* NULL: it runs in ours */
        struct program_supervisor supervisor;
        bool runs;
    } at[SERVICE_REGIONS_MAX];
};

/* NULL: the Region has none. */
static struct function_host *find_host(const struct region_process *region)
{
    struct function_hosts *hosts = region->cluster->function_hosts;
    return hosts != NULL && region->index < SERVICE_REGIONS_MAX &&
                   hosts->at[region->index].log != NULL
               ? &hosts->at[region->index]
               : NULL;
}

struct client_config function_hosts_reach(const struct region_process *region)
{
    struct function_host *host = find_host(region);
    check(host != NULL);
    return (struct client_config){.address = host->address,
                                  .sockets =
                                      host->network != NULL ? &host->network->sockets : NULL};
}

static void start(struct aws_region *region, struct function_host *host)
{
    struct function_hosts *hosts = region->cluster->function_hosts;
    int log cleanup(file_close) = program_output_open(host->log);
    exec_place(&hosts->environment, region->name, strrchr(host->address, ':') + 1);
    const struct program_supervisor_config config = {hosts->words.at,
                                                     hosts->environment.at,
                                                     log,
                                                     SUPERVISOR_OUTPUT_MAX,
                                                     host->network != NULL ? &host->network->entry
                                                                           : NULL,
                                                     region->cluster->mask};
    const int reason = log < 0 ? errno : program_supervisor_start(&config, &host->supervisor);
    host->runs = reason == 0;
    if (!host->runs)
        aws_event(region, "The functions in %s can't be started: %s.", region->name,
                  strerror(reason));
}

/* A stop waits for the end of the processes, so that no function outlives its Region. */
void function_hosts_changed(struct aws_region *region, enum aws_change change)
{
    struct function_host *host = find_host(region->process);
    if (host != NULL && change == AWS_STARTED)
        start(region, host);
    if (host == NULL || !host->runs)
        return;
    if (change == AWS_PAUSED || change == AWS_RESUMED)
        program_supervisor_pause(&host->supervisor, change == AWS_PAUSED);
    if (change != AWS_STOPPED)
        return;
    program_supervisor_kill(&host->supervisor);
    (void)program_supervisor_reap(&host->supervisor, 0, &(int){0});
    host->runs = false;
}

void function_hosts_renew(const struct region_process *region)
{
    const struct function_host *host = find_host(region);
    if (host != NULL && host->runs)
        program_supervisor_notify(&host->supervisor);
}

bool function_hosts_deploy_again(struct cluster *cluster, struct buf *error)
{
    if (cluster->function_hosts == NULL)
        return true;
    cluster_each(region, cluster)
        if (!region->witness)
            function_hosts_changed(aws_region_of(region), AWS_STOPPED);
    if (!deployment_write(cluster->config, cluster->data, error))
        return false;
    cluster_each(region, cluster)
        if (!region->witness && aws_region_of(region)->started)
            function_hosts_changed(aws_region_of(region), AWS_STARTED);
    return true;
}

bool function_hosts_open(const struct instances_config *config, struct buf *error)
{
    struct cluster *cluster = config->cluster;
    bool is_needed = cluster->config->service.settings.of_template;
    cluster_each(region, cluster)
        is_needed |= config_has_callers(cluster->config, region->id);
    if (!is_needed)
        return true;
    if (!deployment_write(cluster->config, cluster->data, error))
        return false;
    struct function_hosts *hosts = cluster->function_hosts = xcalloc(1, sizeof(*hosts));
    instances_list_function_command(cluster, &hosts->words);
    text_list_add(&hosts->words, "--by-name");
    instances_list_variables(config, &hosts->environment);
    cluster_each(region, cluster) {
        if (!config_has_callers(cluster->config, region->id))
            continue;
        check(region->index < SERVICE_REGIONS_MAX);
        struct function_host *host = &hosts->at[region->index];
        host->port_claim = address_claim(host->address);
        if (host->port_claim < 0)
            return text_fail(error, "no port is free for the functions in %s: %s", region->name,
                             strerror(errno));
        host->network = config->networks != NULL ? &config->networks[region->index] : NULL;
        host->log = text_new("%s/functions-%s.log", config->directory, region->name);
        unlink(host->log);
    }
    return true;
}

void function_hosts_close(struct cluster *cluster)
{
    struct function_hosts *hosts = steal(&cluster->function_hosts);
    if (hosts == NULL)
        return;
    for (struct function_host *host = hosts->at; host < hosts->at + array_len(hosts->at); host++) {
        check(!host->runs);
        if (host->log != NULL)
            file_close(&host->port_claim);
        free(host->log);
    }
    text_list_deinit(&hosts->words);
    text_list_deinit(&hosts->environment);
    free(hosts);
}
