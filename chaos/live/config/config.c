/* SPDX-License-Identifier: Apache-2.0 */
/* The settings of a cluster. The file (config_file.c) and the options set a value through the same
 * function, so that a value is refused in the same words wherever it came from. */

#include "chaos/live/config/config.h"

#include <stdio.h>
#include <stdlib.h>

#include "chaos/base/os/address.h"
#include "chaos/base/text/document.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/value.h"
#include "chaos/journal/writer.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/transitions.h"
#include "region/api/harness/home_json.h"
#include "region/api/policy/policy_notes.h"
#include "region/api/users.h"

static const struct {
    const char *name;
    uint64_t low, high;
} mrsc_limits[STRONG_LIMIT_COUNT] = {
#define MRSC_LIMIT(name, member, low, high, standard) {"mrsc." name, low, high},
    STRONG_LIMIT_MAP(MRSC_LIMIT)
#undef MRSC_LIMIT
};

const char *config_mrsc_name(uint32_t index)
{
    check(index < STRONG_LIMIT_COUNT);
    return mrsc_limits[index].name;
}

static void replace(char **slot, const char *text)
{
    char *copy = text == NULL ? NULL : xstrdup(text);
    free(*slot);
    *slot = copy;
}

void config_init(struct config *config)
{
    *config =
        (struct config){.port = 8000, .seed = 1, .log_level = "warn", .journal_bytes = 256 << 20};
    static const char *const default_regions[] = {"us-east-1", "eu-west-1", "ap-northeast-1"};
    for (size_t i = 0; i < array_len(default_regions); i++)
        config->regions[config->region_count++] = region_id_find(bytes_text(default_regions[i]));
    replace(&config->control, "127.0.0.1:8474");
    replace(&config->listen, "127.0.0.1");
}

void config_deinit(struct config *config)
{
    free(config->control);
    free(config->allowed_hosts);
    free(config->listen);
    free(config->data);
    free(config->s3);
    free(config->limits);
    free(config->tls);
    free(config->links);
    free(config->auth);
    free(config->store.name);
    config_clear_store_urls(config);
    buf_deinit(&config->users);
    json_decref(config->homes);
    sources_deinit(&config->sources);
}

bool config_find_region(struct bytes name, uint16_t *ret, struct buf *error)
{
    *ret = region_id_find(name);
    if (*ret != REGION_ID_NONE)
        return true;
    buf_printf(error,
               "no AWS Region is named '%.*s': expected names such as us-east-1,eu-west-1, as "
               "`aws configure` knows them",
               (int)(name.len < 64 ? name.len : 64), (const char *)name.at);
    return false;
}

static bool listed(const uint16_t *list, uint32_t count, uint16_t id)
{
    for (uint32_t i = 0; i < count; i++)
        if (list[i] == id)
            return true;
    return false;
}

/* Distinct ids never outgrow a list of REGION_ID_MAX. */
bool config_add_region(uint16_t *list, uint32_t *count, struct bytes name, struct buf *error)
{
    uint16_t id;
    if (!config_find_region(name, &id, error))
        return false;
    if (listed(list, *count, id)) {
        buf_printf(error, "region %s is listed twice: name each region once", region_id_name(id));
        return false;
    }
    list[(*count)++] = id;
    return true;
}

static bool set_list(uint16_t *list, uint32_t *count, const char *text, struct buf *error)
{
    *count = 0;
    for (const char *at = text;;) {
        size_t len = strcspn(at, ",");
        if (!config_add_region(list, count, bytes_make(at, len), error))
            return false;
        if (at[len] == 0)
            return true;
        at += len + 1;
    }
}

bool config_set_regions(struct config *config, const char *text, struct buf *error)
{
    return set_list(config->regions, &config->region_count, text, error);
}

bool config_set_witness(struct config *config, const char *text, struct buf *error)
{
    return set_list(config->witnesses, &config->witness_count, text, error);
}

bool config_set_auth(struct config *config, const char *path, struct buf *error)
{
    if (*path == 0) {
        buf_append_text(error, "auth: expected the path of a file of users");
        return false;
    }
    replace(&config->auth, path);
    return true;
}

bool config_load_users(struct config *config, struct buf *error)
{
    if (config->auth == NULL)
        return true;
    if (!document_read_file(config->auth, USERS_FILE_BYTES_MAX + 1, &config->users, error)) {
        error->len--; /* the caller ends the line */
        return false;
    }
    struct users *users = users_read(config->auth, buf_view(&config->users), error);
    if (users == NULL)
        return false;
    const struct policy_notes *notes = users_notes(users);
    for (uint32_t i = 0; i < notes->count; i++)
        fprintf(stderr, "tidemark: note: %s: %s\n", config->auth, notes->lines[i]);
    users_free(users);
    return true;
}

bool config_set_port(struct config *config, const char *text, struct buf *error)
{
    uint64_t port;
    if (!text_parse_whole(text, 65535, &port)) {
        buf_printf(error, "'%.64s' is no port: expected a number from 0 to 65535 (0: any free one)",
                   text);
        return false;
    }
    config->port = (uint16_t)port;
    return true;
}

bool config_set_control(struct config *config, const char *text, struct buf *error)
{
    struct address address;
    struct sockaddr_storage numeric;
    if (!address_parse(bytes_text(text), &address) || !address_numeric(&address, &numeric)) {
        buf_printf(error,
                   "'%.64s' is no address to listen on: expected IP:PORT, such as 127.0.0.1:8474",
                   text);
        return false;
    }
    char printed[ADDRESS_MAX];
    address_print(&address, printed);
    replace(&config->control, printed);
    return true;
}

bool config_set_allow_host(struct config *config, const char *text, struct buf *error)
{
    const char *at = text;
    for (int i = 0; i < CONFIG_HOSTS_MAX; i++) {
        size_t len =
            strspn(at, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_");
        if (len == 0 || len > CONFIG_HOST_BYTES_MAX || (at[len] != 0 && at[len] != ','))
            break;
        if (at[len] == 0) {
            replace(&config->allowed_hosts, text);
            return true;
        }
        at += len + 1;
    }
    buf_printf(error,
               "'%.64s' is no list of hosts: expected up to %d names without scheme, port or "
               "wildcard, such as tidemark,db.test",
               text, CONFIG_HOSTS_MAX);
    return false;
}

bool config_set_listen(struct config *config, const char *text, struct buf *error)
{
    struct address address = {.port = 0};
    struct sockaddr_storage numeric;
    snprintf(address.host, sizeof(address.host), "%s", text);
    if (!address_numeric(&address, &numeric)) {
        buf_printf(error,
                   "'%.64s' is no host to listen on: expected an IP address, such as 0.0.0.0",
                   text);
        return false;
    }
    replace(&config->listen, address_usable_host(text));
    return true;
}

bool config_set_durability(struct config *config, const char *text, struct buf *error)
{
    if (strcmp(text, "fsync") == 0) {
        config->durability = DURABILITY_FSYNC;
    } else if (strcmp(text, "os") == 0) {
        config->durability = DURABILITY_OS;
    } else {
        buf_printf(error,
                   "durability '%.64s' is unknown: expected fsync (survives power loss) or os "
                   "(survives the death of the process)",
                   text);
        return false;
    }
    return true;
}

bool config_set_capacity(struct config *config, const char *text, struct buf *error)
{
    bool declared = strcmp(text, "declared") == 0;
    if (!declared && strcmp(text, "off") != 0) {
        buf_printf(error, "capacity '%.64s' is unknown: expected off or declared", text);
        return false;
    }
    config->capacity_declared = declared;
    return true;
}

bool config_set_transitions(struct config *config, const char *text, struct buf *error)
{
    if (transitions_read(text, &config->transitions_speed))
        return true;
    buf_printf(error, "transitions '%.64s' is unknown: expected " TRANSITIONS_EXPECTED, text);
    return false;
}

bool config_set_log_level(struct config *config, const char *text, struct buf *error)
{
    static const char *const levels[] = {"debug", "info", "warn", "error"};
    for (size_t i = 0; i < array_len(levels); i++) {
        if (strcmp(text, levels[i]) == 0) {
            config->log_level = levels[i];
            return true;
        }
    }
    buf_printf(error, "log_level '%.64s' is unknown: expected debug, info, warn or error", text);
    return false;
}

bool config_set_clock(struct config *config, const char *text, struct buf *error)
{
    if (strcmp(text, "hybrid") == 0) {
        config->clock = CLOCK_HYBRID;
    } else if (strcmp(text, "wall") == 0) {
        config->clock = CLOCK_WALL;
    } else {
        buf_printf(
            error,
            "clock '%.64s' is unknown: expected hybrid (never behind a write it has seen) or "
            "wall (the plain clock, so that skew shows)",
            text);
        return false;
    }
    return true;
}

bool config_set_seed(struct config *config, const char *text, struct buf *error)
{
    if (text_parse_whole(text, UINT64_MAX, &config->seed))
        return true;
    buf_printf(error, "'%.64s' is no seed: expected a whole number from 0 to %llu", text,
               (unsigned long long)UINT64_MAX);
    return false;
}

bool config_set_journal(struct config *config, const char *text, struct buf *error)
{
    uint64_t size = 0;
    if (strcmp(text, "off") != 0 &&
        (!value_bytes(bytes_text(text), &size) || size < JOURNAL_RING_BYTES_MIN)) {
        buf_printf(error, "'%.64s' is no size of the journal: expected off, or at least %dMiB",
                   text, JOURNAL_RING_BYTES_MIN >> 20);
        return false;
    }
    config->journal_bytes = size;
    return true;
}

bool config_set_mrsc(struct config *config, uint32_t index, uint64_t value, struct buf *error)
{
    check(index < STRONG_LIMIT_COUNT);
    if (value < mrsc_limits[index].low || value > mrsc_limits[index].high) {
        buf_printf(error, "%s: expected a number from %llu to %llu, came %llu",
                   mrsc_limits[index].name, (unsigned long long)mrsc_limits[index].low,
                   (unsigned long long)mrsc_limits[index].high, (unsigned long long)value);
        return false;
    }
    config->mrsc[index].set = true;
    config->mrsc[index].value = value;
    return true;
}

bool config_set_mrsc_conflict(struct config *config, const char *text, struct buf *error)
{
    config->mrsc_serialize = strcmp(text, "serialize") == 0;
    if (config->mrsc_serialize || strcmp(text, "aws") == 0)
        return true;
    buf_printf(error,
               "conflict '%.64s' is unknown: expected aws (a write of an item that another region "
               "is modifying is refused) or serialize (it waits its turn)",
               text);
    return false;
}

/* Whether a text begins with NAME=N; its length up to the next comma. Which names there are, the
 * Regions know. */
static bool is_limit(const char *text, size_t *ret_len)
{
    size_t name = strspn(text, "abcdefghijklmnopqrstuvwxyz-_.");
    size_t digits = text[name] == '=' ? strspn(text + name + 1, "0123456789") : 0;
    *ret_len = name + 1 + digits;
    return name > 0 && digits > 0 && (text[*ret_len] == 0 || text[*ret_len] == ',');
}

bool config_set_limits(struct config *config, const char *text, struct buf *error)
{
    size_t len;
    uint32_t count = 1;
    for (const char *at = text; is_limit(at, &len); at += len + 1) {
        if (at[len] == 0 && count <= CONFIG_LIMITS_MAX) {
            replace(&config->limits, text);
            return true;
        }
        if (at[len] == 0)
            break;
        count++;
    }
    buf_printf(error,
               "'%.64s' sets no limits: expected up to %d of NAME=N, such as ttl-delay-ms=5000",
               text, CONFIG_LIMITS_MAX);
    return false;
}

static bool set_truth(bool *to, const char *text, struct buf *error)
{
    *to = strcmp(text, "true") == 0;
    if (*to || strcmp(text, "false") == 0)
        return true;
    buf_printf(error, "expected true or false, but this is '%.64s'", text);
    return false;
}

bool config_set_only_regions(struct config *config, const char *text, struct buf *error)
{
    return set_truth(&config->only_regions, text, error);
}

bool config_set_restart_crashed(struct config *config, const char *text, struct buf *error)
{
    return set_truth(&config->restart_crashed, text, error);
}

bool config_set_tls(struct config *config, const char *text, struct buf *error)
{
    replace(&config->tls, strcmp(text, "off") == 0 ? NULL : text);
    if (*text == 0)
        buf_append_text(error, "tls is empty: expected auto, off or a directory");
    return *text != 0;
}

bool config_set_peer_tls(struct config *config, const char *text, struct buf *error)
{
    return set_truth(&config->peer_tls, text, error);
}

bool config_set_s3(struct config *config, const char *text, struct buf *error)
{
    if (*text == '\0') {
        buf_append_text(error, "expected the directory that stands for S3, such as ./s3");
        return false;
    }
    replace(&config->s3, text);
    return true;
}

void config_set_data(struct config *config, const char *text)
{
    replace(&config->data, text);
}

static bool member(const struct config *config, uint16_t id)
{
    return listed(config->regions, config->region_count, id) ||
           listed(config->witnesses, config->witness_count, id);
}

static bool check_links(const struct config *config, struct buf *error)
{
    for (uint32_t i = 0; i < config->link_count; i++) {
        uint16_t from = config->links[i].from, to = config->links[i].to;
        if (from != to && (!config->only_regions || (member(config, from) && member(config, to))))
            continue;
        buf_printf(error,
                   "links: %s -> %s is no link of this cluster: a link joins two of its regions",
                   region_id_name(from), region_id_name(to));
        return false;
    }
    return true;
}

uint64_t config_region_set(const struct config *config)
{
    uint64_t regions = 0;
    for (uint32_t i = 0; i < config->region_count; i++)
        regions |= home_region_bit(config->regions[i]);
    return regions;
}

static bool check_homes(const struct config *config, struct buf *error)
{
    struct buf reason cleanup(buf_deinit) = {0};
    const char *table;
    json_t *set;
    json_object_foreach(config->homes, table, set)
    {
        if (home_json_check_set(set, config_region_set(config), &reason))
            continue;
        buf_printf(error, "homes.%s: %.*s", table, (int)reason.len, (const char *)reason.at);
        return false;
    }
    return true;
}

bool config_check(const struct config *config, struct buf *error)
{
    if (!check_homes(config, error) || !config_check_store(config, error))
        return false;
    uint32_t count = config->region_count + config->witness_count;
    if (config->port != 0 && config->port + count > 65535) {
        buf_printf(
            error,
            "port %u leaves no room for %u regions behind it: the regions take the ports that "
            "follow it, up to 65535",
            config->port, count);
        return false;
    }
    if (count > CLUSTER_MAX) {
        buf_printf(error, "%u regions are too many: expected at most %u, witnesses included", count,
                   CLUSTER_MAX);
        return false;
    }
    for (uint32_t i = 0; i < config->witness_count; i++) {
        uint16_t id = config->witnesses[i];
        if (!listed(config->regions, config->region_count, id))
            continue;
        buf_printf(error,
                   "region %s is under regions and under witness: a region with replicas can hold "
                   "witnesses as it is, so name it under regions only",
                   region_id_name(id));
        return false;
    }
    return check_links(config, error);
}
