/* SPDX-License-Identifier: Apache-2.0 */
/* postgresql://[USER@][HOST[:PORT][,...]][/DATABASE][?NAME=VALUE[&...]]
 *
 * A password that holds a / or a ? breaks this form: libpq would take its beginning for a port,
 * and print it. So a colon before an @ is refused in the path too, and ports must be numbers. */

#include "region/api/store_url.h"

#include <ctype.h>
#include <strings.h>

#include "conflict/base/alloc.h"
#include "conflict/base/arena.h"
#include "conflict/base/check.h"
#include "region/api/sigv4.h"

/* NULL: the text has no such scheme. */
static const char *skip_scheme(const char *text)
{
    static const char *const schemes[] = {"postgresql://", "postgres://"};
    for (size_t i = 0; i < array_len(schemes); i++)
        if (strncmp(text, schemes[i], strlen(schemes[i])) == 0)
            return text + strlen(schemes[i]);
    return NULL;
}

bool store_url_has_scheme(const char *text)
{
    return skip_scheme(text) != NULL;
}

struct bytes store_url_hosts(const char *url)
{
    const char *at = skip_scheme(url);
    check(at != NULL);
    size_t user = strcspn(at, "@/");
    if (at[user] == '@')
        at += user + 1;
    return bytes_make(at, strcspn(at, "/?"));
}

/* Percent-decodes the text, and ignores case. */
static bool holds(struct bytes text, const char *word)
{
    struct arena arena cleanup(arena_deinit);
    arena_init(&arena);
    struct bytes plain = sigv4_unescape(&arena, text);
    size_t len = strlen(word);
    for (size_t at = 0; at + len <= plain.len; at++)
        if (strncasecmp((const char *)plain.at + at, word, len) == 0)
            return true;
    return false;
}

static bool has_password(const char *url)
{
    static const char *const secrets[] = {"password", "secret", "scram_"};
    const char *begin = skip_scheme(url), *hosts = (const char *)store_url_hosts(url).at;
    const char *user_end = begin, *query = hosts + strcspn(hosts, "?");
    for (const char *at = begin; at < query; at++)
        if (*at == '@')
            user_end = at;
    if (holds(bytes_make(begin, (size_t)(user_end - begin)), ":"))
        return true;
    for (const char *at = begin; *(at += strcspn(at, "?&")) != 0;) {
        at++;
        for (size_t i = 0; i < array_len(secrets); i++)
            if (holds(bytes_make(at, strcspn(at, "=?&")), secrets[i]))
                return true;
    }
    return false;
}

/* The colons of an IPv6 address are in brackets. */
static bool has_numeric_ports(struct bytes hosts)
{
    bool bracketed = false, in_port = false;
    for (size_t i = 0; i < hosts.len; i++) {
        uint8_t byte = hosts.at[i];
        if (in_port && byte != ',' && !isdigit(byte))
            return false;
        bracketed = byte == '[' || (bracketed && byte != ']');
        in_port = byte != ',' && (in_port || (byte == ':' && !bracketed));
    }
    return !bracketed;
}

static bool is_printable(const char *text)
{
    while ((uint8_t)*text > ' ' && *text != 0x7f)
        text++;
    return *text == 0;
}

bool store_url_check(const char *url, struct buf *error)
{
    if (!store_url_has_scheme(url))
        buf_append_text(error, "expected a URL such as postgresql://USER@HOST:PORT/DATABASE");
    else if (strlen(url) > STORE_URL_BYTES_MAX)
        buf_printf(error, "the store's URL is too long: expected at most %d bytes",
                   STORE_URL_BYTES_MAX);
    else if (has_password(url))
        buf_append_text(error, "the store's URL has a password, which a list of processes would "
                               "show: put it into a file, and name that file in PGPASSFILE");
    else if (!has_numeric_ports(store_url_hosts(url)))
        buf_append_text(error, "the store's URL has a wrong host: expected HOST, HOST:PORT or "
                               "[IPv6]:PORT, with commas between several");
    else if (!is_printable(url))
        buf_append_text(error, "the store's URL has a space or a control character: write a space "
                               "as %20");
    else
        return true;
    return false;
}

bool store_name_check(const char *name, struct buf *error)
{
    size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-");
    if (len > 0 && len <= STORE_NAME_BYTES_MAX && name[len] == 0)
        return true;
    buf_printf(error, "expected a store name of 1 to %d letters, digits, _ and -",
               STORE_NAME_BYTES_MAX);
    return false;
}
