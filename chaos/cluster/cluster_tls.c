/* SPDX-License-Identifier: Apache-2.0 */
/* See cluster_tls.h. */

#include "chaos/cluster/cluster_tls.h"

#include <errno.h>
#include <limits.h>
#include <unistd.h>

#include "chaos/base/os/paths.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/aws_names.h"
#include "conflict/base/alloc.h"
#include "conflict/home.h"
#include "net/tls/tls.h"

#define CA_KEY_FILE "ca.key"

static bool make_directory(const char *path, struct buf *error)
{
    return paths_make(path, 0755) ||
           text_fail(error, "directory %s can't be made: %s", path, strerror(errno));
}

/* ---- Clients ---- */

static void add_host(struct buf *hosts, struct bytes host)
{
    buf_append_bytes(hosts, host);
    buf_append_u8(hosts, 0);
}

/* The names by which the front door can tell a Region. Clients accept no wildcard for
 * *.localhost, so each Region is named. */
static void add_region_hosts(struct buf *hosts, uint16_t region)
{
    buf_printf(hosts, "%s.localhost%c", region_id_name(region), 0);
    aws_names_list_common(region, hosts);
}

static bool is_served(const char *host)
{
    const enum aws_name_kind kind = aws_names_find(bytes_text(host)).kind;
    return kind == AWS_NAME_DYNAMODB || kind == AWS_NAME_SIMULATED;
}

static void list_hosts(const struct config *config, struct buf *hosts)
{
    add_host(hosts, bytes_literal("localhost"));
    add_host(hosts, bytes_literal("127.0.0.1"));
    add_host(hosts, bytes_literal("::1"));
    add_host(hosts, bytes_text(config->listen));
    for (const char *at = config->allowed_hosts; at != NULL && *at != 0;) {
        size_t len = strcspn(at, ",");
        add_host(hosts, bytes_make(at, len));
        at += len + (at[len] == ',');
    }
    for (uint16_t region = 1; region <= REGION_ID_MAX; region++)
        if (region_id_valid(region))
            add_region_hosts(hosts, region);
}

static bool issue_for_clients(struct cluster_tls *tls, const struct config *config,
                              const char *directory, struct buf *error)
{
    struct buf hosts cleanup(buf_deinit) = {0};
    struct certificate *authority = &tls->clients_authority;
    tls->issuer = xmalloc(sizeof(*tls->issuer));
    *tls->issuer = (struct issuer){authority, .is_ours = is_served};
    if (!make_directory(directory, error))
        return false;
    if (!certificate_load_authority(directory, TLS_CA_FILE, CA_KEY_FILE, authority)) {
        *authority = certificate_new_authority("Tidemark CA for clients");
        if (!certificate_save(authority, directory, TLS_CA_FILE, CA_KEY_FILE, error))
            return false;
    }
    list_hosts(config, &hosts);
    struct certificate issued cleanup(certificate_deinit) =
        certificate_issue(authority, "localhost", buf_view(&hosts));
    return certificate_save(&issued, directory, TLS_CERTIFICATE_FILE, TLS_KEY_FILE, error);
}

static bool take_client_files(struct cluster_tls *tls, const char *directory, struct buf *error)
{
    char absolute[PATH_MAX], reason[PATH_MAX];
    if (realpath(directory, absolute) == NULL)
        return text_fail(error,
                         "--tls %s: %s; expected auto, or a directory with " TLS_CERTIFICATE_FILE
                         " and " TLS_KEY_FILE,
                         directory, strerror(errno));
    tls->certificate_file = text_new("%s/" TLS_CERTIFICATE_FILE, absolute);
    tls->key_file = text_new("%s/" TLS_KEY_FILE, absolute);
    tls->ca_file = text_new("%s/" TLS_CA_FILE, absolute);
    if (access(tls->ca_file, R_OK) != 0)
        free(steal(&tls->ca_file));
    SSL_CTX *trial = tls_context_new(tls->certificate_file, tls->key_file, reason, sizeof(reason));
    if (trial == NULL)
        return text_fail(error, "--tls: %s", reason);
    SSL_CTX_free(trial);
    return true;
}

static void forget_client_files(struct cluster_tls *tls)
{
    free(steal(&tls->certificate_file));
    free(steal(&tls->key_file));
    free(steal(&tls->ca_file));
}

static bool prepare_for_clients(struct cluster_tls *tls, const struct config *config,
                                const char *data, struct buf *error)
{
    if (config->tls != NULL && strcmp(config->tls, CONFIG_TLS_AUTO) != 0)
        return take_client_files(tls, config->tls, error);
    char *directory cleanup(text_release) = text_new("%s/tls/clients", data);
    return issue_for_clients(tls, config, directory, error) &&
           take_client_files(tls, directory, error);
}

/* ---- Regions ---- */

bool cluster_tls_add_region(struct cluster_tls *tls, uint16_t region, struct buf *error)
{
    const char *name = region_id_name(region);
    if (tls->peers_directory == NULL || (tls->issued & home_region_bit(region)) != 0)
        return true;
    struct certificate issued cleanup(certificate_deinit) =
        certificate_issue(&tls->peers_authority, name, bytes_make(name, strlen(name) + 1));
    char *directory cleanup(text_release) = text_new("%s/%s", tls->peers_directory, name);
    bool good = make_directory(directory, error) &&
                certificate_save(&tls->peers_authority, directory, TLS_CA_FILE, NULL, error) &&
                certificate_save(&issued, directory, TLS_CERTIFICATE_FILE, TLS_KEY_FILE, error);
    if (good)
        tls->issued |= home_region_bit(region);
    return good;
}

void cluster_tls_arguments(const struct cluster_tls *tls, uint16_t region, struct text_list *argv)
{
    if (tls->peers_directory != NULL)
        text_list_add(argv, "--peer-tls=%s/%s", tls->peers_directory, region_id_name(region));
    if (tls->certificate_file != NULL) {
        text_list_add(argv, "--tls-certificate=%s", tls->certificate_file);
        text_list_add(argv, "--tls-key=%s", tls->key_file);
        text_list_add(argv, "--tls-optional");
    }
}

/* ---- The whole ---- */

bool cluster_tls_init(struct cluster_tls *tls, const struct config *config, const char *data,
                      struct buf *error)
{
    *tls = (struct cluster_tls){0};
    if (config->peer_tls) {
        tls->peers_directory = text_new("%s/tls/peers", data);
        tls->peers_authority = certificate_new_authority("Tidemark CA for Regions");
    }
    if (config->tls == NULL && !config->sandbox)
        return true;
    if (!prepare_for_clients(tls, config, data, error))
        return false;
    tls->door_certificate_file = xstrdup(tls->certificate_file);
    tls->door_key_file = xstrdup(tls->key_file);
    if (config->tls == NULL)
        forget_client_files(tls);
    return true;
}

void cluster_tls_deinit(struct cluster_tls *tls)
{
    forget_client_files(tls);
    free(tls->door_certificate_file);
    free(tls->door_key_file);
    if (tls->issuer != NULL)
        issuer_deinit(tls->issuer);
    free(tls->issuer);
    certificate_deinit(&tls->clients_authority);
    free(tls->peers_directory);
    certificate_deinit(&tls->peers_authority);
}

const char *cluster_tls_scheme(const struct cluster_tls *tls)
{
    return tls->certificate_file != NULL ? "https" : "http";
}

json_t *cluster_tls_describe(const struct cluster_tls *tls, json_t *object)
{
    if (tls->certificate_file != NULL)
        json_object_set_new(object, "tls", json_pack("{s:s?}", "ca_file", tls->ca_file));
    return object;
}
