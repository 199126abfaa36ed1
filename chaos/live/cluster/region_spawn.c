/* SPDX-License-Identifier: Apache-2.0 */
/* The command line and the environment of a Region's process. */

#include <stdio.h>

#include "chaos/base/text/text.h"
#include "chaos/live/cluster/cluster.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/plant.h"

enum { VARIABLES_MAX = 8 };
enum { KEPT_MAX = 6 + SETTING_COUNT + CLUSTER_TLS_ARGUMENTS_MAX + REGION_STORE_ARGUMENTS_MAX };

/* Arguments for what a Region forgets with its process: its certificates, its store, how its clock
 * is off, its settings, its users, and its names. They are the caller's to free. Returns how many
 * there are.
 */
static size_t kept_arguments(const struct region_process *region, char *ret[KEPT_MAX])
{
    size_t count = cluster_tls_arguments(&region->cluster->tls, region->id, ret);
    count += region_store_arguments(region, ret + count);
    if (region->clock.offset_ms != 0 || region->clock.rate_ppm != 0) {
        int64_t ahead_ms = clock_ahead_ms(&region->clock, uv_hrtime());
        ret[count++] = text_new("--clock-offset-ms=%lld", (long long)ahead_ms);
        ret[count++] = text_new("--clock-rate-ppm=%lld", (long long)region->clock.rate_ppm);
    }
    if (region->cluster->resetting)
        ret[count++] = xstrdup("--set=elect-at-start=1");
    if (cluster_auth_key(&region->cluster->auth) != NULL)
        ret[count++] = text_new("--auth=%s", region->cluster->auth.path);
    const char *names = region->cluster->config->allowed_hosts;
    ret[count++] = text_new("--allow-host=%s", names != NULL ? names : "localhost");
    if (region->ttl_held)
        ret[count++] = xstrdup("--set=ttl-hold=1");
    for (uint32_t i = 0; i < SETTING_COUNT; i++)
        if (region->settings_ms[i] != 0)
            ret[count++] = text_new("--set=%s=%llu", setting_info(i)->limit,
                                    (unsigned long long)region->settings_ms[i]);
    return count;
}

static char *transitions_argument(const struct config *config)
{
    return config->transitions_speed > 0 ? text_new("--transitions=x%u", config->transitions_speed)
                                         : xstrdup("--transitions=instant");
}

/* The limits that the user has set: --set=NAME=N for each. The caller frees them. */
static size_t limit_arguments(const char *limits, char *ret[CONFIG_LIMITS_MAX])
{
    size_t count = 0;
    while (limits && *limits) {
        int len = (int)strcspn(limits, ",");
        ret[count++] = text_new("--set=%.*s", len, limits);
        limits += len + (limits[len] == ',');
    }
    return count;
}

static struct process *start_process(struct region_process *region, char *const argv[],
                                     const struct process_events *events)
{
    const struct cluster *cluster = region->cluster;
    char word[sizeof(DOOR_WORD_VARIABLE "=") + DOOR_WORD_LEN];
    snprintf(word, sizeof(word), DOOR_WORD_VARIABLE "=%s", cluster->door_word);
    char *rules = api_fault_rules(&region->api.faults);
    char *faults = text_new(FAULTS_STANDING_VARIABLE "=%s", rules);
    char *board = text_new(HOME_BOARD_VARIABLE "=%d", events->shared);
    char key[sizeof(CLUSTER_KEY_VARIABLE "=") + CLUSTER_KEY_LEN];
    snprintf(key, sizeof(key), CLUSTER_KEY_VARIABLE "=%s", cluster->auth.key);
    const char *store_lines = STORE_LINE_VARIABLE "=1";
    const char *environment[5 + VARIABLES_MAX + 1] = {word, faults, board, key, store_lines};
    for (size_t i = 0; region->environment != NULL && region->environment[i] != NULL; i++) {
        check(i < VARIABLES_MAX);
        environment[5 + i] = region->environment[i];
    }
    struct process *process = process_start_with(cluster->loop, argv, environment, events);
    free(board);
    free(faults);
    free(rules);
    return process;
}

static char *s3_argument(const struct cluster *cluster)
{
    const char *named = cluster->config->s3;
    return named != NULL ? text_new("--s3=%s", named) : text_new("--s3=%s/s3", cluster->data);
}

struct process *region_spawn(struct region_process *region, const struct region_seat *seat,
                             const struct process_events *events)
{
    struct cluster *cluster = region->cluster;
    const struct config *config = cluster->config;
    char listen[ADDRESS_MAX], peer_listen[ADDRESS_MAX];
    char *argv[34 + KEPT_MAX + CONFIG_LIMITS_MAX + 2 * (REGION_ID_MAX + STRONG_LIMIT_COUNT)];
    size_t count = 0, owned = 0;
    char *own[11 + KEPT_MAX + CONFIG_LIMITS_MAX + REGION_ID_MAX + STRONG_LIMIT_COUNT];
    address_print(&seat->address, listen);
    address_print(&seat->peer_address, peer_listen);
    argv[count++] = own[owned++] =
        text_new("%stidemark-%s", cluster->programs, region->witness ? "witness" : "region");
    argv[count++] = "--region";
    argv[count++] = own[owned++] = xstrdup(region->name);
    argv[count++] = "--listen";
    argv[count++] = listen;
    argv[count++] = "--peer-listen";
    argv[count++] = peer_listen;
    argv[count++] = "--separate-ports";
    argv[count++] = "--data";
    argv[count++] = own[owned++] = text_new("%s/%s%s", cluster->data, region->name, seat->suffix);
    argv[count++] = own[owned++] = text_new("--homes=%s", cluster->homes.path);
    argv[count++] = own[owned++] = text_new("--forgotten=%s", cluster->forgotten.path);
    argv[count++] = own[owned++] =
        text_new("--epoch-file=%s/%s.epoch", cluster->data, region->name);
    argv[count++] = own[owned++] = transitions_argument(config);
    argv[count++] = own[owned++] = s3_argument(cluster);
    argv[count++] = config->durability == DURABILITY_OS ? "--durability=os" : "--durability=fsync";
    argv[count++] = "--log-level";
    argv[count++] = (char *)config->log_level;
    argv[count++] = config->capacity_declared ? "--capacity=declared" : "--capacity=off";
    argv[count++] = "--clock";
    argv[count++] = config->clock == CLOCK_HYBRID ? "hybrid" : "wall";
    for (uint32_t i = 0; i < cluster->link_count; i++) {
        const struct cluster_link *link = &cluster->links[i];
        char address[ADDRESS_MAX];
        if (link->from != region)
            continue;
        address_print(&link->proxy->listen, address);
        argv[count++] = "--peer";
        argv[count++] = own[owned++] = text_new("%s=%s", link->to->name, address);
    }
    if (region->discard_damaged)
        argv[count++] = "--discard-damaged-store";
    region->discard_damaged = false;
    argv[count++] = "--mrsc.conflict";
    argv[count++] = config->mrsc_serialize ? "serialize" : "aws";
    for (uint32_t i = 0; i < STRONG_LIMIT_COUNT; i++) {
        if (!config->mrsc[i].set)
            continue;
        argv[count++] = "--set";
        argv[count++] = own[owned++] =
            text_new("%s=%llu", config_mrsc_name(i), (unsigned long long)config->mrsc[i].value);
    }
    for (size_t set = limit_arguments(config->limits, &own[owned]); set > 0; set--)
        argv[count++] = own[owned++];
    for (size_t kept = kept_arguments(region, &own[owned]); kept > 0; kept--)
        argv[count++] = own[owned++];
#ifdef TIDEMARK_PLANTED
    if (plant_active != PLANT_NONE) {
        argv[count++] = "--plant";
        argv[count++] = own[owned++] = xstrdup(plant_name());
    }
#endif
    argv[count] = NULL;
    struct process *process = start_process(region, argv, events);
    while (owned > 0)
        free(own[--owned]);
    return process;
}
