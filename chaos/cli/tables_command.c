/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/cli/tables_command.h"

#include <errno.h>
#include <unistd.h>

#include "chaos/base/os/paths.h"
#include "chaos/base/text/json_get.h"
#include "chaos/cli/command_table.h"
#include "chaos/tables/load.h"
#include "chaos/tables/save.h"
#include "chaos/template/sources.h"
#include "conflict/base/alloc.h"
#include "conflict/region_id.h"
#include "region/api/client_proof.h"

enum { DOOR_ANSWER_MS_MAX = 5000 };

/* ---- Finding the cluster ---- */

/* Another server may have the door's port on this side of a container's boundary. */
static bool is_its_door(const char *door, const json_t *cluster)
{
    const struct command_request quiet = {
        .control = door, .timeout_ms = DOOR_ANSWER_MS_MAX, .quiet = true};
    json_t *answer cleanup(json_release) = command_fetch(&quiet, "GET", "/tidemark/cluster", "");
    if (json_equal(json_object_get(answer, "cluster"), json_object_get(cluster, "cluster")))
        return true;
    terminal_refuse(REFUSAL_NO_CLUSTER,
                    "the cluster's front door does not answer at %s: name it with --endpoint",
                    door);
    return false;
}

bool tables_find_target(const struct command_request *request, const char *endpoint,
                        struct tables_target *ret)
{
    struct address door;
    const char *region;
    int port;
    json_t *cluster cleanup(json_release) = command_fetch(request, "GET", "/v1/endpoint", "");
    if (cluster == NULL)
        return false;
    const char *host = json_get_text(cluster, "host");
    const char *account = json_get_text(cluster, "account");
    ret->accounts = (struct accounts){0};
    if (json_unpack(cluster, "{s:i, s:s, s:I}", "port", &port, "first_region", &region, "resets",
                    &ret->resets) != 0 ||
        (ret->first_region = region_id_find(bytes_text(region))) == REGION_ID_NONE ||
        (account != NULL && !accounts_read(bytes_text(account), &ret->accounts)) ||
        !command_find_address(command_control(request), ret->control) ||
        !address_parse(bytes_text(ret->control), &door)) {
        terminal_refuse(REFUSAL_FOREIGN_RESPONSE, COMMAND_FOREIGN_ANSWER);
        return false;
    }
    snprintf(ret->cluster_key, sizeof(ret->cluster_key), "%s",
             json_get_text_or(cluster, "cluster_key", ""));
    if (host != NULL)
        snprintf(door.host, sizeof(door.host), "%s", host);
    door.port = (uint16_t)port;
    address_print(&door, ret->door);
    if (endpoint != NULL && !command_find_address(endpoint, ret->door)) {
        terminal_refuse(REFUSAL_BAD_VALUE, "--endpoint: expected HOST:PORT or http://HOST:PORT");
        return false;
    }
    return is_its_door(ret->door, cluster);
}

static void render_tables(json_t *answer, struct buf *to)
{
    if (json_array_size(json_object_get(answer, "tables")) == 0)
        buf_append_text(to, "no tables\n");
    json_each(row, json_object_get(answer, "tables")) {
        buf_printf(to, "%s: ", json_get_text(row, "name"));
        load_print_row(row, to);
        buf_append_u8(to, '\n');
    }
}

static void print_report(const struct invocation *invocation, json_t *rows)
{
    json_t *answer cleanup(json_release) = json_pack("{s:o}", "tables", rows);
    command_print(invocation, answer, render_tables);
}

/* ---- load ---- */

struct load_wait {
    struct loop loop;
    struct table_plans plans;
    bool failed;
};

static void on_loaded(void *context, const char *error)
{
    struct load_wait *wait = context;
    terminal_print_lines(plans_summarize_notes(&wait->plans));
    if (error != NULL)
        terminal_refuse(REFUSAL_FAILED, "%s", error);
    wait->failed = error != NULL;
    loop_stop(&wait->loop);
}

static int carry_out(const struct invocation *invocation, const struct tables_target *target,
                     struct load_wait *wait)
{
    loop_init(&wait->loop);
    struct table_load *load = load_start(
        &wait->loop, (struct caller_addresses){target->door, target->control, target->cluster_key},
        &wait->plans, on_loaded, wait);
    loop_run(&wait->loop);
    json_t *rows = wait->failed ? NULL : load_report(load);
    load_free(load);
    loop_deinit(&wait->loop);
    if (rows == NULL)
        return EXIT_FAILED;
    char route[64];
    snprintf(route, sizeof(route), "/v1/baseline?resets=%lld", (long long)target->resets);
    json_t *taken cleanup(json_release) = command_fetch(&invocation->request, "POST", route, "");
    print_report(invocation, rows);
    return taken != NULL ? EXIT_DONE : EXIT_FAILED;
}

static int run_load(struct invocation *invocation)
{
    struct tables_target target;
    struct load_wait wait;
    struct buf error cleanup(buf_deinit) = {0};
    if (!tables_find_target(&invocation->request, invocation->endpoint, &target))
        return EXIT_USAGE;
    invocation->sources.tables = json_array();
    for (int i = 2; i < invocation->words.count; i++)
        json_array_append_new(invocation->sources.tables,
                              json_string_nocheck(invocation->words.at[i]));
    plans_init(&wait.plans, target.first_region, &target.accounts);
    int exit_code = EXIT_USAGE;
    if (sources_read(&invocation->sources, &wait.plans, &error))
        exit_code = carry_out(invocation, &target, &wait);
    else
        terminal_refuse(REFUSAL_BAD_FILE, "%s", buf_text(&error));
    plans_deinit(&wait.plans);
    return exit_code;
}

/* ---- save ---- */

static int run_save(const struct invocation *invocation)
{
    const char *folder = invocation->words.at[2];
    struct tables_target target;
    struct buf error cleanup(buf_deinit) = {0};
    if (invocation->sources.items != NULL || invocation->sources.parameters != NULL)
        return terminal_refuse(REFUSAL_CONFLICTING_OPTIONS,
                               "--items and --parameters are for `tidemark tables load` only");
    if (!tables_find_target(&invocation->request, invocation->endpoint, &target))
        return EXIT_USAGE;
    bool is_new = access(folder, F_OK) != 0;
    if (!paths_make(folder, 0777) || !paths_is_empty(folder))
        return terminal_refuse(REFUSAL_CANNOT_WRITE, "%s: %s; name a new or empty directory",
                               folder, strerror(errno));
    const struct save_order order = {{target.door, target.control, target.cluster_key},
                                     folder,
                                     invocation->words.at + 3,
                                     (uint32_t)invocation->words.count - 3};
    json_t *rows = save_tables(&order, &error);
    if (rows != NULL) {
        terminal_print_lines(buf_view(&error));
        print_report(invocation, rows);
        return EXIT_DONE;
    }
    terminal_refuse(REFUSAL_FAILED, "%s", buf_text(&error));
    if (paths_empty(folder) < 0 || (is_new && rmdir(folder) != 0))
        fprintf(stderr, "tidemark: %s could not be cleared: %s\n", folder, strerror(errno));
    return EXIT_FAILED;
}

int tables_command(struct invocation *invocation)
{
    bool has_path = invocation->words.count > 2 && *invocation->words.at[2] != 0;
    if (has_path && strcmp(invocation->words.at[1], "load") == 0)
        return run_load(invocation);
    if (has_path && strcmp(invocation->words.at[1], "save") == 0)
        return run_save(invocation);
    return terminal_refuse(REFUSAL_BAD_USAGE,
                           "expected tidemark tables load PATH..., or tidemark tables save DIR");
}
