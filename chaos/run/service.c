/* SPDX-License-Identifier: Apache-2.0 */
/* What a program finds when it starts: the tables of `cluster.tables`, and then the service. A
 * built-in workload finds the triggers of its table. */

#include "chaos/aws/lambda/deployment.h"
#include "chaos/aws/lambda/function_hosts.h"
#include "chaos/aws/triggers/lambda.h"
#include "chaos/base/os/line_ends.h"
#include "chaos/base/os/option.h"
#include "chaos/base/os/terminal.h"
#include "chaos/base/text/text.h"
#include "chaos/run/run_internal.h"
#include "chaos/run/secrets.h"
#include "chaos/sandbox/sandbox.h"
#include "chaos/scenario/container_client.h"
#include "chaos/scenario/credentials.h"
#include "chaos/scenario/request_list.h"
#include "chaos/scenario/variables.h"
#include "chaos/tables/load.h"
#include "chaos/workload/clients/exec.h"
#include "chaos/workload/clients/request.h"
#include "conflict/base/alloc.h"

static void list(const struct scenario_texts *texts, json_t **to)
{
    for (uint32_t i = 0; i < texts->count; i++)
        option_append(to, texts->at[i], strlen(texts->at[i]));
}

static bool set_list(struct run *run, const char *option, const struct scenario_texts *texts,
                     struct buf *error)
{
    struct buf joined cleanup(buf_deinit) = {0};
    for (uint32_t i = 0; i < texts->count; i++)
        buf_printf(&joined, "%s%s", i > 0 ? "," : "", texts->at[i]);
    return joined.len == 0 || config_set(&run->config, option, buf_text(&joined), error);
}

static uint64_t replicate_of(const struct scenario_cluster *cluster)
{
    uint64_t ids = 0;
    for (uint8_t i = 0; i < cluster->data_count; i++)
        ids |= (uint64_t)(cluster->replicate >> i & 1) << cluster->region[i].id;
    return ids;
}

static bool check_regions(const struct scenario_cluster *cluster, const struct table_plans *plans,
                          struct buf *error)
{
    bool good = true;
    for (const struct table_plan *plan = plans->first; plan != NULL; plan = plan->next) {
        for (uint32_t i = 0; i < plan->replica_count + (plan->witness != REGION_ID_NONE); i++) {
            bool witness = i == plan->replica_count, found = false;
            uint16_t id = witness ? plan->witness : plan->replicas[i].region;
            for (uint8_t j = 0; j < (witness ? cluster->region_count : cluster->data_count); j++)
                found |= cluster->region[j].id == id;
            if (!found)
                good = text_fail(
                    error, "%s: table %s has a %s in %s: name that Region in the cluster's `%s`\n",
                    plan->origin, plan->name, witness ? "witness" : "replica", region_id_name(id),
                    witness ? "witness" : "regions");
        }
    }
    return good;
}

/* Refuses more triggers than a Region keeps, because the run could only end as unknown. */
static bool check_triggers(const struct table_plans *plans, struct buf *error)
{
    uint32_t counts[REGION_ID_MAX + 1] = {0};
    for (uint32_t i = 0; i < plans->resource_count; i++) {
        const struct resource_plan *plan = &plans->resources[i];
        const json_t *properties = json_object_get(plan->request, "Properties");
        if (json_has_text(plan->request, "Type", PLAN_MAPPING) &&
            !plan_is_other_source(json_get_text_or(properties, "EventSourceArn", "")) &&
            ++counts[plan->region] > PLAN_MAPPINGS_MAX)
            return text_fail(error,
                             "%s:%u: %s has over %d triggers, which is Tidemark's limit for a "
                             "Region: name fewer stacks in `tables`, or leave some triggers out\n",
                             plan->file, plan->line, region_id_name(plan->region),
                             PLAN_MAPPINGS_MAX);
    }
    return true;
}

/* Initializes the plans, also if it fails. */
static bool read_plans(const struct scenario_cluster *cluster, struct table_plans *plans,
                       struct buf *error)
{
    struct table_sources sources cleanup(sources_deinit) = {0};
    plans_init(plans, cluster->region[0].id, &cluster->accounts);
    list(&cluster->tables, &sources.tables);
    list(&cluster->parameters, &sources.parameters);
    sources.replicate = replicate_of(cluster);
    return sources_read(&sources, plans, error);
}

bool run_check_tables(const struct scenario *scenario, struct buf *error)
{
    struct buf note cleanup(buf_deinit) = {0};
    struct table_plans plans cleanup(plans_deinit);
    buf_append_text(&note, "note: the tables are not checked: ");
    if (read_plans(&scenario->cluster, &plans, &note))
        return check_regions(&scenario->cluster, &plans, error) && check_triggers(&plans, error);
    terminal_print_lines(buf_view(&note));
    return true;
}

struct mask *run_mask_new(const struct scenario *scenario)
{
    struct buf ignored cleanup(buf_deinit) = {0}; /* the run reports it */
    struct table_plans plans cleanup(plans_deinit);
    (void)read_plans(&scenario->cluster, &plans, &ignored);
    return secrets_mask_new(scenario->variables, &scenario->workload, &plans);
}

static bool check_command(const struct scenario *scenario, const char *const *words,
                          const char *role, struct buf *error)
{
    return variables_check_shell(scenario->variables.at, words, role, error) &&
           line_ends_check(words, role, error);
}

bool run_check_commands(const struct scenario *scenario, struct buf *error)
{
    if (!credentials_check(scenario->cluster.pass_credentials, scenario->variables.at, error))
        return false;
    if (!check_command(scenario, scenario->workload.exec, "program", error) ||
        !check_command(scenario, scenario->service.exec, "service", error) ||
        !check_command(scenario, scenario->setup, "set-up", error) ||
        !check_command(scenario, scenario->user_check, "check", error))
        return false;
    for (uint32_t i = 0; i < scenario->phase_count; i++) {
        const struct scenario_phase *phase = &scenario->phases[i];
        if (!check_command(scenario, phase->run, phase->runbook != 0 ? "runbook" : "step", error))
            return false;
    }
    return !scenario->cluster.sandbox ||
           (container_client_check(scenario->workload.exec, "program", error) &&
            container_client_check(scenario->service.exec, "service", error));
}

void run_warn_of_commands(const struct scenario *scenario)
{
    if (!scenario->cluster.sandbox) {
        container_client_warn(scenario->workload.exec, "program", false);
        return;
    }
    container_client_warn(scenario->setup, "set-up command", true);
    container_client_warn(scenario->user_check, "check", true);
}

bool service_configure(struct run *run, struct buf *error)
{
    const struct scenario_cluster *cluster = &run->scenario->cluster;
    struct table_sources *sources = &run->config.sources;
    run->config.service.settings = run->scenario->service;
    run->config.service.settings.host =
        request_find_host(&run->scenario->workload, &run->config.service.arena);
    run->plans.throttles = cluster->capacity != SCENARIO_CAPACITY_OFF;
    run->plans.part = run->options->only_loads       ? PLANS_UP_TO_ITEMS
                      : run->options->loaded != NULL ? PLANS_AFTER_ITEMS
                                                     : PLANS_WHOLE;
    list(&cluster->tables, &sources->tables);
    list(&cluster->items, &sources->items);
    list(&cluster->parameters, &sources->parameters);
    sources->replicate = replicate_of(cluster);
    for (uint32_t i = 0; i < run->scenario->variables.count; i++)
        text_list_add(&run->config.variables, "%s", run->scenario->variables.at[i]);
    if (!run_check_commands(run->scenario, error) ||
        !set_list(run, "function", &cluster->functions, error) ||
        !set_list(run, "allow-port", &cluster->allowed_ports, error) ||
        !set_list(run, "kinesis", &cluster->kinesis, error))
        return false;
    if (scenario_runs_functions(run->scenario) &&
        !config_read_functions(&run->config, run->scenario->service.of_template, error))
        return false;
    return sources_read(sources, &run->plans, error) && check_regions(cluster, &run->plans, error);
}

static void on_changed(void *context, const char *line)
{
    struct run *run = context;
    if (line == NULL)
        return;
    progress_clear(run);
    fflush(stdout);
    terminal_print_lines(bytes_text(line));
}

static void on_emulator_failed(void *context, const char *reason)
{
    run_fail(context, "%s", reason);
}

/* A process keeps the mask that it has started with. The functions start again after this. */
static void on_secrets(void *context, const struct text_list *pairs)
{
    struct run *run = context;
    struct text_list all cleanup(text_list_deinit) = {0};
    for (uint32_t i = 0; i < pairs->count; i++)
        text_list_add(&all, "%s", pairs->at[i]);
    for (uint32_t i = 0; i < run->scenario->variables.count; i++)
        text_list_add(&all, "%s", run->scenario->variables.at[i]);
    mask_free(run->wider_mask);
    run->cluster.mask = run->wider_mask =
        secrets_mask_new((struct scenario_texts){(const char **)all.at, all.count},
                         &run->scenario->workload, &run->plans);
    workload_set_mask(run->workload, run->wider_mask);
}

bool service_open(struct run *run, struct buf *error)
{
    const struct exec_cluster programs = {.door = run->door_address,
                                          .control = run->control_address,
                                          .sandbox = sandbox_entry(run->cluster.sandbox),
                                          .endpoint = run->scenario->workload.endpoint};
    const struct instances_config service = {
        &run->cluster, &programs, run->output.directory,
        on_changed,    run,       sandbox_instance_networks(run->cluster.sandbox)};
    const struct dependencies_config dependencies = {&run->cluster,
                                                     run->door,
                                                     run->output.directory,
                                                     run->plans.emulated.are_any &&
                                                         !run->options->only_loads,
                                                     on_emulator_failed,
                                                     on_secrets,
                                                     run};
    return deployment_check(&run->config, &run->requests, error) &&
           instances_open(&service, error) && function_hosts_open(&service, error) &&
           sandbox_forward_balancer(run->cluster.sandbox, error) &&
           dependencies_open(&dependencies, error, &run->dependencies);
}

static void on_heard(struct watch_wait *wait, bool heard)
{
    struct run *run = container_of(wait, struct run, status_wait);
    if (run->stage == STAGE_PREPARE && heard)
        stage_enter(run, STAGE_READY);
}

/* Asks each Region for its tables before the phases begin. A fault at their very start could
 * otherwise destroy a replica that the watch has never seen. */
static void on_started(struct cluster_wait *wait, bool reached)
{
    struct run *run = container_of(wait, struct run, service_wait);
    run->status_wait.done = on_heard;
    if (run->stage == STAGE_PREPARE && reached)
        watch_refresh(run->watch, &run->status_wait);
    else if (run->stage == STAGE_PREPARE)
        run_fail(run, "%s", instances_failure(run->cluster.instances));
}

void service_start(struct run *run)
{
    if (run->cluster.instances != NULL)
        progress_stage(run, "starting the service");
    run->service_wait.done = on_started;
    instances_start(run->cluster.instances);
    instances_wait(run->cluster.instances, &run->service_wait);
}

static void on_deployed(void *context, const char *error)
{
    struct run *run = context;
    const bool was_deployed = run->is_deployed;
    run->is_deployed = true;
    if (run->stage != STAGE_PREPARE)
        return;
    if (error != NULL)
        run_fail(run, "the templates' resources could not be made: %.*s", (int)strcspn(error, "\n"),
                 error);
    else if (was_deployed)
        service_start(run);
    else
        service_prepare(run);
}

void service_follow_setup(struct run *run)
{
    if (!dependencies_deploy(run->dependencies, on_deployed))
        service_start(run);
}

static void on_loaded(void *context, const char *error)
{
    struct run *run = context;
    terminal_print_lines(plans_summarize_notes(&run->plans));
    if (run->stage != STAGE_PREPARE)
        return;
    if (run_has_program(run))
        lambda_keep_mappings(&run->cluster);
    if (error != NULL)
        run_fail(run, "the tables could not be made: %.*s", (int)strcspn(error, "\n"), error);
    else if (run->options->only_loads)
        stage_enter(run, STAGE_END);
    else if (run->scenario->setup != NULL)
        setup_command_begin(run);
    else
        service_start(run);
}

/* A replica of a strong table does not take over the stream of the first. */
static void on_described(void *context, const struct aws_reply *reply)
{
    struct run *run = context;
    struct aws_region *region = aws_region_of(
        &run->cluster.regions[run->mapping_steps % run->scenario->cluster.data_count]);
    const json_t *described = json_object_get(reply->json, "Table");
    const json_t *table =
        described != NULL ? described : json_object_get(reply->json, "TableDescription");
    if (run->stage != STAGE_PREPARE)
        return;
    if (json_get_text(table, "LatestStreamArn") != NULL) {
        if (run->mapping_steps >= run->scenario->cluster.data_count)
            lambda_map_table(region, table);
        run->mapping_steps++;
        service_prepare(run);
    } else if (described != NULL) {
        aws_ask(region, "UpdateTable",
                json_pack("{s:s, s:{s:b, s:s}}", "TableName", REQUEST_TABLE, "StreamSpecification",
                          "StreamEnabled", true, "StreamViewType", "NEW_AND_OLD_IMAGES"),
                on_described, run);
    } else {
        on_loaded(run, reply->message);
    }
}

/* False: no Region is left. */
static bool map_next_region(struct run *run)
{
    if (run_has_program(run) || run->config.functions == NULL ||
        run->mapping_steps == 2 * run->scenario->cluster.data_count)
        return false;
    struct aws_region *region = aws_region_of(
        &run->cluster.regions[run->mapping_steps % run->scenario->cluster.data_count]);
    if (region->started)
        aws_ask(region, "DescribeTable", json_pack("{s:s}", "TableName", REQUEST_TABLE),
                on_described, run);
    else
        on_loaded(run, "a Region has stopped");
    return true;
}

void service_prepare(struct run *run)
{
    const struct caller_addresses addresses = {run->door_address, run->control_address,
                                               run->cluster.auth.key};
    if (!run->is_deployed && !run->options->only_loads &&
        dependencies_deploy(run->dependencies, on_deployed))
        return;
    run->is_deployed = true;
    if (map_next_region(run))
        return;
    if (plans_are_empty(&run->plans))
        on_loaded(run, NULL);
    else
        run->table_load = load_start(&run->loop, addresses, &run->plans, on_loaded, run);
}
