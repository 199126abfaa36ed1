/* SPDX-License-Identifier: Apache-2.0 */
/* Writes DATA/sandbox: the resolver's settings, and the CA in the forms that clients read. */

#include <errno.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "chaos/base/os/paths.h"
#include "chaos/base/text/file.h"
#include "chaos/sandbox/sandbox_internal.h"
#include "chaos/workload/clients/exec.h"
#include "conflict/base/alloc.h"

enum { NSSWITCH_BYTES_MAX = 64 << 10, HOSTS_BYTES_MAX = 16 << 20, CA_BUNDLE_BYTES_MAX = 4 << 20 };

/* Keeps the machine's sources of users and groups. Its sources of hosts may ask a daemon outside.
 */
static void make_nsswitch(struct buf *to)
{
    struct buf own cleanup(buf_deinit) = {0};
    (void)file_read("/etc/" NETWORK_NSSWITCH_FILE, NSSWITCH_BYTES_MAX, &own);
    for (char *line, *rest = (char *)buf_text(&own); (line = strsep(&rest, "\n")) != NULL;)
        if (!bytes_starts_with(bytes_text(line + strspn(line, " \t")), bytes_literal("hosts")))
            buf_printf(to, "%s\n", line);
    buf_append_text(to, "hosts: files dns\n");
}

static bool save(const struct sandbox *sandbox, const char *name, struct bytes content,
                 struct buf *error)
{
    char *path cleanup(text_release) = text_new("%s/%s", sandbox->directory, name);
    return file_write(path, content) ||
           text_fail(error, "%s can't be written: %s", path, strerror(errno));
}

/* Writes /etc/hosts without the allowed hosts, if it has any of them. Their addresses there are out
 * of reach, so the resolver must answer for them. */
static bool save_hosts(const struct sandbox *sandbox, struct buf *error)
{
    struct buf own cleanup(buf_deinit) = {0}, kept cleanup(buf_deinit) = {0};
    char *path cleanup(text_release) = text_new("%s/" NETWORK_HOSTS_FILE, sandbox->directory);
    bool changed = false;
    (void)file_read("/etc/" NETWORK_HOSTS_FILE, HOSTS_BYTES_MAX, &own);
    for (char *line, *rest = (char *)buf_text(&own); (line = strsep(&rest, "\n")) != NULL;) {
        for (const char *word; (word = strsep(&line, " \t")) != NULL;) {
            bool allowed = sandbox_find_host(sandbox, word) != 0;
            buf_printf(&kept, "%s%s", allowed ? "" : word, line != NULL ? " " : "\n");
            changed |= allowed;
        }
    }
    (void)unlink(path); /* of an earlier start */
    return !changed || save(sandbox, NETWORK_HOSTS_FILE, buf_view(&kept), error);
}

/* Returns resolv.conf. `search .` keeps the C library from appending the domain of the machine's
 * name. It also makes glibc repeat each failed query, so it is left out if there is no domain. */
static const char *resolver_settings(void)
{
    struct utsname machine;
    return uname(&machine) == 0 && strchr(machine.nodename, '.') == NULL
               ? "nameserver " SANDBOX_RESOLVER_HOST "\n"
               : "nameserver " SANDBOX_RESOLVER_HOST "\nsearch .\n";
}

/* Writes our CA and then the system's, for clients that read no variable, such as libcurl. */
static bool save_ca_bundle(const struct sandbox *sandbox, struct buf *error)
{
    struct buf bundle cleanup(buf_deinit) = {0};
    char *own cleanup(text_release) = text_new("%s/" EXEC_CA_FILE, sandbox->directory);
    if (!file_read(own, CA_BUNDLE_BYTES_MAX, &bundle))
        return text_fail(error, "%s can't be read: %s", own, strerror(errno));
    for (const char *const *path = network_ca_bundles; *path != NULL; path++)
        if (file_read(*path, CA_BUNDLE_BYTES_MAX, &bundle))
            break;
    return save(sandbox, NETWORK_CA_BUNDLE_FILE, buf_view(&bundle), error);
}

bool sandbox_write_files(struct sandbox *sandbox, struct buf *error)
{
    const struct certificate *authority = &sandbox->cluster->tls.clients_authority;
    struct buf nsswitch cleanup(buf_deinit) = {0}, store cleanup(buf_deinit) = {0};
    char *path cleanup(text_release) = text_new("%s/sandbox", sandbox->cluster->data);
    sandbox->directory = paths_make(path, 0755) ? realpath(path, NULL) : NULL;
    if (sandbox->directory == NULL)
        return text_fail(error, "directory %s can't be made: %s", path, strerror(errno));
    make_nsswitch(&nsswitch);
    certificate_encode_trust_store(authority, &store);
    return save(sandbox, NETWORK_RESOLV_FILE, bytes_text(resolver_settings()), error) &&
           save(sandbox, NETWORK_NSSWITCH_FILE, buf_view(&nsswitch), error) &&
           save(sandbox, EXEC_TRUST_STORE_FILE, buf_view(&store), error) &&
           certificate_save(authority, sandbox->directory, EXEC_CA_FILE, NULL, error) &&
           save_ca_bundle(sandbox, error) && save_hosts(sandbox, error);
}
