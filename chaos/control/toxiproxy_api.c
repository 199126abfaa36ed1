/* SPDX-License-Identifier: Apache-2.0 */
/* Serves Toxiproxy's HTTP API, so that its client libraries work on our links and on proxies of
 * their own. Routes, status codes, field names and error texts are Toxiproxy's. What differs, and
 * why: a link of the cluster can't be deleted or moved, as the regions know its address; values
 * that mean nothing are refused; an empty listen host means loopback; and where other machines
 * reach the API, upstream.h limits the upstreams. */

#include <stdio.h>
#include <string.h>

#include "chaos/control/routes.h"
#include "chaos/control/upstream.h"
#include "conflict/base/alloc.h"
#include "conflict/base/array.h"

/* The version of the API that we follow, then ours. */
#define API_VERSION "2.12.0+tidemark." TIDEMARK_VERSION

/* What a body says of a proxy. */
struct wanted {
    const char *name;
    struct address listen, upstream;
    struct address target; /* of find_target */
    bool has_listen, has_upstream, enabled;
};

/* Each function that returns false has refused the request. */

static bool has_body(struct control_request *request)
{
    return request->body != NULL ||
           control_refuse(request, REFUSAL_BAD_VALUE, "bad request body: %s", request->body_error);
}

static struct proxy_set *proxies_of(struct control_request *request)
{
    return &request->control->cluster->proxies;
}

/* Records what the users' proxies now do to requests, because the journal cannot show that. */
static void check_proxies(const struct control_request *request)
{
    struct cluster *cluster = request->control->cluster;
    incident_log_check_proxies(cluster, request->control->door_port,
                               upstream_balancer_port(cluster));
}

static void note_proxy(const struct control_request *request, const struct proxy *proxy,
                       const char *change)
{
    control_note(request, "proxy", NULL, "Proxy %s is %s.", proxy->name, change);
}

/* NULL: the proxy is a user's. */
static struct cluster_link *link_of(const struct control_request *request,
                                    const struct proxy *proxy)
{
    cluster_each_link(link, request->control->cluster)
        if (link->proxy == proxy)
            return link;
    return NULL;
}

static void note_toxic(struct control_request *request, const char *toxic, const char *change)
{
    const struct proxy *proxy = request->proxy;
    if (proxy->is_link)
        commands_toxics(request->control->faults.inject, link_of(request, proxy),
                        control_command(request));
    else
        check_proxies(request);
    control_note(request, proxy->is_link ? "link" : "proxy", NULL, "Toxic %s of %s is %s.", toxic,
                 proxy->name, change);
}

static json_t *encode_toxics(const struct proxy *proxy)
{
    json_t *toxics = json_array();
    for (int i = 0; i < 2; i++)
        list_each_of(struct toxic, toxic, &proxy->toxics[i])
            json_array_append_new(toxics, toxic_encode(toxic));
    return toxics;
}

static json_t *encode(const struct proxy *proxy)
{
    char listen[ADDRESS_MAX], upstream[ADDRESS_MAX];
    address_print(&proxy->listen, listen);
    address_print(&proxy->upstream, upstream);
    return json_pack("{s:s, s:s, s:s, s:b, s:o}", "name", proxy->name, "listen", listen, "upstream",
                     upstream, "enabled", proxy->enabled, "toxics", encode_toxics(proxy));
}

/* ---- Reading a proxy ---- */

static bool read_text(struct control_request *request, json_t *body, const char *field,
                      const char **ret)
{
    json_t *value = json_object_get(body, field);
    *ret = NULL;
    if (value == NULL || json_is_null(value))
        return true;
    if (!json_is_string(value))
        return control_refuse(request, REFUSAL_BAD_VALUE, "bad request body: %s must be a string",
                              field);
    if (json_string_length(value) > 0)
        *ret = json_string_value(value);
    return true;
}

static bool read_address(struct control_request *request, json_t *body, const char *field,
                         struct address *address, bool *ret_has)
{
    const char *text;
    struct sockaddr_storage numeric;
    if (!read_text(request, body, field, &text))
        return false;
    *ret_has = text != NULL;
    if (text == NULL)
        return true;
    if (!address_parse(bytes_text(text), address))
        return control_refuse(request, REFUSAL_BAD_VALUE, "bad request body: %s '%.64s': %s", field,
                              text, address_expected);
    if (strcmp(field, "listen") == 0) {
        if (!address_numeric(address, &numeric))
            return control_refuse(request, REFUSAL_BAD_VALUE,
                                  "bad request body: listen '%.64s': expected an IP address", text);
        if (strcmp(address->host, "localhost") == 0)
            snprintf(address->host, sizeof(address->host), "127.0.0.1");
    }
    return true;
}

/* Over what `wanted` already holds. */
static bool read_proxy(struct control_request *request, json_t *body, struct wanted *wanted)
{
    if (!json_is_object(body))
        return control_refuse(request, REFUSAL_BAD_VALUE,
                              "bad request body: an object was expected");
    if (!read_text(request, body, "name", &wanted->name) ||
        !read_address(request, body, "listen", &wanted->listen, &wanted->has_listen) ||
        !read_address(request, body, "upstream", &wanted->upstream, &wanted->has_upstream))
        return false;
    json_t *enabled = json_object_get(body, "enabled");
    if (enabled != NULL && !json_is_boolean(enabled) && !json_is_null(enabled))
        return control_refuse(request, REFUSAL_BAD_VALUE,
                              "bad request body: enabled must be true or false");
    if (json_is_boolean(enabled))
        wanted->enabled = json_is_true(enabled);
    return true;
}

/* `number` is the proxy's position in a list, from 1; 0: it stands alone. */
static bool read_new_proxy(struct control_request *request, json_t *body, size_t number,
                           struct wanted *wanted)
{
    char where[32] = "";
    *wanted = (struct wanted){.enabled = true, .listen = {.host = "127.0.0.1"}};
    if (!read_proxy(request, body, wanted))
        return false;
    if (number > 0)
        snprintf(where, sizeof(where), " at proxy %zu", number);
    if (wanted->name == NULL)
        return control_refuse(request, REFUSAL_BAD_VALUE, "missing required field: name%s", where);
    if (!wanted->has_upstream)
        return control_refuse(request, REFUSAL_BAD_VALUE, "missing required field: upstream%s",
                              where);
    if (strlen(wanted->name) > PROXY_NAME_MAX)
        return control_refuse(request, REFUSAL_BAD_VALUE,
                              "bad request body: name is longer than %d bytes", PROXY_NAME_MAX);
    return true;
}

static bool find_target(struct control_request *request, struct wanted *wanted)
{
    char upstream[ADDRESS_MAX];
    if (upstream_find_target(request->control, &wanted->upstream, &wanted->target))
        return true;
    address_print(&wanted->upstream, upstream);
    return control_refuse(
        request, REFUSAL_UPSTREAM_NOT_ALLOWED,
        "upstream '%.64s': the control API listens beyond loopback, so a proxy "
        "may lead only to the front door, a Region, the load balancer, or a port of "
        "`tidemark up --allow-port [NAME:]PORT`",
        upstream);
}

/* ---- Changing a proxy ---- */

static bool switch_proxy(struct control_request *request, struct proxy *proxy, bool enabled)
{
    if (proxy->is_link) {
        if (!control_takes_faults(request))
            return false;
        cluster_api_set_cut(request->control, link_of(request, proxy), !enabled);
        return true;
    }
    if (enabled == proxy->enabled)
        return true;
    if (!enabled) {
        proxy_disable(proxy);
        return true;
    }
    int failed = proxy_enable(proxy);
    if (failed == 0)
        return true;
    char listen[ADDRESS_MAX];
    address_print(&proxy->listen, listen);
    return control_refuse(request, REFUSAL_FAILED, "listen tcp %s: bind: %s", listen,
                          strerror(-failed));
}

/* Sets request->proxy. */
static bool create_proxy(struct control_request *request, const struct wanted *wanted)
{
    struct proxy_set *set = proxies_of(request);
    if (proxy_find(set, wanted->name) != NULL)
        return control_refuse(request, REFUSAL_ALREADY_EXISTS, "proxy already exists");
    if (set->count >= PROXIES_MAX)
        return control_refuse(request, REFUSAL_TOO_MANY,
                              "there are %d proxies already: delete some first", PROXIES_MAX);
    struct proxy *proxy = proxy_new(set, wanted->name, &wanted->listen, &wanted->upstream, false);
    proxy->target = wanted->target;
    if (!switch_proxy(request, proxy, wanted->enabled)) {
        proxy_free(proxy);
        return false;
    }
    note_proxy(request, proxy, "created");
    check_proxies(request);
    request->proxy = proxy;
    return true;
}

static bool same_address(const struct address *a, const struct address *b)
{
    return a->port == b->port && strcmp(a->host, b->host) == 0;
}

static bool moves(const struct proxy *proxy, const struct wanted *wanted)
{
    return !same_address(&proxy->listen, &wanted->listen) ||
           !same_address(&proxy->upstream, &wanted->upstream);
}

static bool refuse_link(struct control_request *request, const struct proxy *proxy,
                        const char *verb)
{
    return control_refuse(
        request, REFUSAL_LINK_IS_FIXED,
        "%s is a link of this cluster and can't be %s: cut it (enabled: false) or give it "
        "toxics instead",
        proxy->name, verb);
}

static bool update_proxy(struct control_request *request, struct proxy *proxy)
{
    struct wanted wanted = {
        .listen = proxy->listen, .upstream = proxy->upstream, .enabled = proxy->enabled};
    if (!has_body(request) || !read_proxy(request, request->body, &wanted))
        return false;
    if (moves(proxy, &wanted)) {
        if (proxy->is_link)
            return refuse_link(request, proxy, "moved");
        if (!find_target(request, &wanted))
            return false;
        proxy_move(proxy, &wanted.listen, &wanted.upstream);
        proxy_redirect(proxy, &wanted.target);
        note_proxy(request, proxy, "moved");
    }
    bool switched = switch_proxy(request, proxy, wanted.enabled);
    if (switched && !proxy->is_link)
        note_proxy(request, proxy, wanted.enabled ? "enabled" : "disabled");
    check_proxies(request);
    return switched;
}

/* Sets request->proxy. */
static bool add_or_replace(struct control_request *request, const struct wanted *wanted)
{
    struct proxy *proxy = proxy_find(proxies_of(request), wanted->name);
    if (proxy == NULL)
        return create_proxy(request, wanted);
    if (moves(proxy, wanted)) {
        if (proxy->is_link)
            return refuse_link(request, proxy, "moved");
        proxy_free(proxy);
        return create_proxy(request, wanted);
    }
    /* As in Toxiproxy, a proxy with the same addresses is left alone, whatever `enabled` says. */
    request->proxy = proxy;
    return true;
}

static bool names_link(struct control_request *request, const char *name)
{
    const struct proxy *proxy = proxy_find(proxies_of(request), name);
    return proxy != NULL && proxy->is_link;
}

/* All are read before one is changed. */
static bool populate(struct control_request *request, json_t *made)
{
    if (!has_body(request))
        return false;
    if (!json_is_array(request->body))
        return control_refuse(request, REFUSAL_BAD_VALUE,
                              "bad request body: an array was expected");
    size_t count = json_array_size(request->body);
    if (count > PROXIES_MAX)
        return control_refuse(request, REFUSAL_TOO_MANY, "bad request body: more than %d proxies",
                              PROXIES_MAX);
    struct wanted *wanted cleanup(array_free) = xcalloc(count, sizeof(*wanted));
    bool good = true;
    for (size_t i = 0; i < count && good; i++) {
        good = read_new_proxy(request, json_array_get(request->body, i), i + 1, &wanted[i]);
        for (size_t j = 0; j < i && good; j++)
            if (strcmp(wanted[i].name, wanted[j].name) == 0)
                good = control_refuse(request, REFUSAL_BAD_VALUE, "duplicate proxy name \"%.64s\"",
                                      wanted[i].name);
        if (good && !names_link(request, wanted[i].name))
            good = find_target(request, &wanted[i]);
    }
    for (size_t i = 0; i < count && good; i++) {
        good = add_or_replace(request, &wanted[i]);
        if (good)
            json_array_append_new(made, encode(request->proxy));
    }
    return good;
}

/* ---- Routes of proxies ---- */

void toxiproxy_api_version(struct control_request *request)
{
    control_reply(request, json_pack("{s:s}", "version", API_VERSION));
}

void toxiproxy_api_reset(struct control_request *request)
{
    commands_reset_links(request->control->faults.inject, control_command(request));
    int failed = cluster_reset(request->control->cluster);
    check_proxies(request);
    control_note(request, "link", NULL, "All links are up, and all toxics are removed.");
    if (failed == 0)
        control_reply(request, NULL);
    else
        control_refuse(request, REFUSAL_FAILED, "a proxy can't listen: %s", strerror(-failed));
}

void toxiproxy_api_populate(struct control_request *request)
{
    json_t *made = json_array();
    request->partial = json_pack("{s:o}", "proxies", made);
    if (populate(request, made))
        control_reply(request, steal(&request->partial));
}

void toxiproxy_api_list(struct control_request *request)
{
    json_t *all = json_object();
    list_each_of(const struct proxy, proxy, &proxies_of(request)->proxies)
        json_object_set_new(all, proxy->name, encode(proxy));
    control_reply(request, all);
}

void toxiproxy_api_create(struct control_request *request)
{
    struct wanted wanted;
    if (has_body(request) && read_new_proxy(request, request->body, 0, &wanted) &&
        find_target(request, &wanted) && create_proxy(request, &wanted))
        control_reply(request, encode(request->proxy));
}

void toxiproxy_api_show(struct control_request *request)
{
    control_reply(request, encode(request->proxy));
}

void toxiproxy_api_update(struct control_request *request)
{
    if (update_proxy(request, request->proxy))
        control_reply(request, encode(request->proxy));
}

void toxiproxy_api_delete(struct control_request *request)
{
    if (request->proxy->is_link) {
        refuse_link(request, request->proxy, "deleted");
        return;
    }
    note_proxy(request, request->proxy, "deleted");
    proxy_free(request->proxy);
    check_proxies(request);
    control_reply(request, NULL);
}

/* ---- Routes of toxics ---- */

void toxiproxy_api_list_toxics(struct control_request *request)
{
    control_reply(request, encode_toxics(request->proxy));
}

static bool read_toxic(struct control_request *request, struct toxic **ret)
{
    struct buf reason cleanup(buf_deinit) = {0};
    switch (toxic_decode(request->body, &reason, ret)) {
    case TOXIC_BAD_BODY:
        return control_refuse(request, REFUSAL_BAD_VALUE, "bad request body: %s",
                              buf_text(&reason));
    case TOXIC_BAD_STREAM:
        return control_refuse(request, REFUSAL_BAD_VALUE,
                              "stream was invalid, can be either upstream or downstream");
    case TOXIC_BAD_TYPE:
        return control_refuse(request, REFUSAL_BAD_VALUE, "invalid toxic type");
    case TOXIC_OK:
        break;
    }
    return true;
}

void toxiproxy_api_create_toxic(struct control_request *request)
{
    struct proxy *proxy = request->proxy;
    struct toxic *toxic = NULL;
    if (!has_body(request) || !read_toxic(request, &toxic))
        return;
    size_t count = 0;
    for (int i = 0; i < 2; i++)
        list_each(link, spare, &proxy->toxics[i]) count++;
    if (proxy_find_toxic(proxy, toxic->name) != NULL) {
        toxic_free(toxic);
        control_refuse(request, REFUSAL_ALREADY_EXISTS, "toxic already exists");
    } else if (count >= PROXY_TOXICS_MAX) {
        toxic_free(toxic);
        control_refuse(request, REFUSAL_TOO_MANY, "a proxy has at most %d toxics",
                       PROXY_TOXICS_MAX);
    } else {
        proxy_add_toxic(proxy, toxic);
        note_toxic(request, toxic->name, "added");
        control_reply(request, toxic_encode(toxic));
    }
}

void toxiproxy_api_show_toxic(struct control_request *request)
{
    control_reply(request, toxic_encode(request->toxic));
}

void toxiproxy_api_update_toxic(struct control_request *request)
{
    struct buf reason cleanup(buf_deinit) = {0};
    if (!has_body(request))
        return;
    struct toxic changed = *request->toxic;
    if (toxic_update(&changed, request->body, &reason) != TOXIC_OK) {
        control_refuse(request, REFUSAL_BAD_VALUE, "bad request body: %s", buf_text(&reason));
        return;
    }
    proxy_update_toxic(request->proxy, request->toxic, &changed);
    note_toxic(request, request->toxic->name, "changed");
    control_reply(request, toxic_encode(request->toxic));
}

void toxiproxy_api_delete_toxic(struct control_request *request)
{
    proxy_remove_toxic(request->proxy, request->toxic);
    note_toxic(request, request->path[3], "removed");
    control_reply(request, NULL);
}
