/* SPDX-License-Identifier: Apache-2.0 */
/* See libpq.h. The library is never unloaded. */

#include "region/process/postgresql/libpq.h"

#include <dlfcn.h>
#include <stdio.h>
#include <string.h>

#include "conflict/base/check.h"

struct libpq pq;

/* SSL_pending of the OpenSSL that libpq uses, which need not be ours. NULL: it uses none. */
static int (*ssl_pending)(const void *ssl);

bool libpq_load(char *error, size_t error_len)
{
    static const struct {
        const char *name;
        void *member;
    } functions[] = {
#define LIBPQ_FUNCTION(name) {"PQ" #name, &pq.name},
        LIBPQ_MAP(LIBPQ_FUNCTION)
#undef LIBPQ_FUNCTION
    };
    void *library = dlopen("libpq.so.5", RTLD_NOW | RTLD_LOCAL);
    for (size_t i = 0; i < array_len(functions); i++) {
        void *address = library ? dlsym(library, functions[i].name) : NULL;
        if (!address) {
            snprintf(error, error_len,
                     "--store needs libpq of PostgreSQL 14 or newer (Debian's package libpq5): %s",
                     dlerror());
            return false;
        }
        memcpy(functions[i].member, &address, sizeof(address));
    }
    void *address = dlsym(library, "SSL_pending");
    memcpy((void *)&ssl_pending, (const void *)&address, sizeof(address));
    return true;
}

bool libpq_has_pending_input(PGconn *session)
{
    const void *ssl = pq.sslStruct(session, "OpenSSL");
    return ssl && ssl_pending && ssl_pending(ssl) > 0;
}

void result_clear(PGresult **result)
{
    pq.clear(*result);
}
