/* SPDX-License-Identifier: Apache-2.0 */
/* See session.h. */

#include "region/process/postgresql/session.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/process/store/store_tell.h"

/* They are sent with the connection's first packet, so that a role's own never apply. */
static const char *const settings[] = {
    "synchronous_commit=on",
    /* A commit whose wait for a standby was cancelled differs from a good one by a warning only. */
    "client_min_messages=warning",
    "default_transaction_isolation=read\\ committed",
    "default_transaction_read_only=off",
    "statement_timeout=0",
    "lock_timeout=0",
    "idle_session_timeout=0",
    "exit_on_error=off",
    /* A process that is paused or cut off within a transaction holds the row of `groups`, and keeps
     * the next owner out. The server ends such a session. A group whose last bytes never come does
     * not count as idle, so the server also looks for lost clients. */
    "idle_in_transaction_session_timeout=5s",
    "tcp_keepalives_idle=5",
    "tcp_keepalives_interval=1",
    "tcp_keepalives_count=5",
    "tcp_user_timeout=10s",
    "standard_conforming_strings=on",
    /* Each statement has one good plan, which walks the index. The server keeps plans that it made
     * for empty tables, so the other plans are switched off. A bitmap scan would also leave the
     * index entries of deleted rows unmarked, and every later read would visit them again. */
    "plan_cache_mode=force_generic_plan",
    "enable_indexscan=on",
    "enable_incremental_sort=on",
    "enable_partition_pruning=on",
    "enable_seqscan=off",
    "enable_bitmapscan=off",
    "enable_sort=off",
    "max_parallel_workers_per_gather=0",
    "jit=off",
};

/* ---- The URL ---- */

static const char *option_value(const PQconninfoOption *options, const char *keyword)
{
    for (; options->keyword; options++)
        if (strcmp(options->keyword, keyword) == 0 && options->val)
            return options->val;
    return "";
}

/* libpq's own message is not used, because it shows the URL. */
static bool is_readable(const char *url)
{
    PQconninfoOption *options = pq.conninfoParse(url, NULL);
    bool readable = options != NULL;
    pq.conninfoFree(options);
    return readable;
}

/* Splits a list at its commas. Returns how many parts it has, which may be more than were kept. */
static uint32_t split(struct arena *texts, const char *list, const char *ret[SESSION_HOSTS_MAX])
{
    uint32_t count = 0;
    char *rest = bytes_copy_text(texts, bytes_text(list));
    for (char *part = strsep(&rest, ","); part; part = strsep(&rest, ","), count++)
        if (count < SESSION_HOSTS_MAX)
            ret[count] = part;
    return count;
}

static void append_option(struct buf *to, const char *keyword, const char *value)
{
    if (!value)
        return;
    buf_printf(to, "%s='", keyword);
    for (; *value; value++)
        buf_printf(to, *value == '\'' || *value == '\\' ? "\\%c" : "%c", *value);
    buf_append_text(to, "' ");
}

/* The URL's options, and then the host's, which win. libpq ignores an empty value in its list of
 * keywords, and would take the URL's list of all hosts. In a connection string it does not. */
static const char *narrow_url(struct session_source *source, const char *name, const char *address,
                              const char *port)
{
    struct buf text cleanup(buf_deinit) = {0};
    PQconninfoOption *options = pq.conninfoParse(source->url, NULL);
    check(options != NULL);
    for (const PQconninfoOption *option = options; option->keyword; option++)
        append_option(&text, option->keyword, option->val);
    pq.conninfoFree(options);
    append_option(&text, "host", name);
    append_option(&text, "hostaddr", address);
    append_option(&text, "port", port);
    return bytes_copy_text(&source->texts, buf_view(&text));
}

static const char *take_hosts(struct session_source *source, const PQconninfoOption *options)
{
    const char *names[SESSION_HOSTS_MAX] = {0}, *addresses[SESSION_HOSTS_MAX] = {0};
    const char *ports[SESSION_HOSTS_MAX] = {0};
    uint32_t name_count = split(&source->texts, option_value(options, "host"), names);
    uint32_t address_count = split(&source->texts, option_value(options, "hostaddr"), addresses);
    uint32_t port_count = split(&source->texts, option_value(options, "port"), ports);
    uint32_t count = name_count > address_count ? name_count : address_count;
    if (count > SESSION_HOSTS_MAX)
        return "the URL names more than 16 hosts";
    if (port_count != 1 && port_count != count)
        return "the URL must have one port, or one for each host";
    source->host_count = count;
    source->hosts[0] = source->url;
    for (uint32_t i = 0; count > 1 && i < count; i++) {
        const char *port = ports[port_count == 1 ? 0 : i];
        if ((!names[i] || !*names[i]) && (!addresses[i] || !*addresses[i]))
            return "one of the URL's hosts is empty";
        source->hosts[i] = narrow_url(source, names[i], addresses[i], *port ? port : "5432");
    }
    return NULL;
}

/* The user's options come first, so that ours win. */
static void take_options(struct session_source *source, const PQconninfoOption *options)
{
    struct buf text cleanup(buf_deinit) = {0};
    buf_printf(&text, "%s -c search_path=\"%s\"", option_value(options, "options"), source->schema);
    for (size_t i = 0; i < array_len(settings); i++)
        buf_printf(&text, " -c %s", settings[i]);
    source->options = bytes_copy_text(&source->texts, buf_view(&text));
    buf_reset(&text);
    buf_printf(&text, "tidemark %s", source->log->region);
    source->application = bytes_copy_text(&source->texts, buf_view(&text));
}

/* libpq ignores a password file that others may read, and prints a warning at each connection. It
 * has printed the first by now. It says nothing of a file that cannot exist. */
static void pass_over_open_passfile(struct session_source *source, const PQconninfoOption *options)
{
    struct stat status;
    if (stat(option_value(options, "passfile"), &status) == 0 &&
        (!S_ISREG(status.st_mode) || (status.st_mode & (S_IRWXG | S_IRWXO))))
        source->passfile = "/dev/null/none";
}

/* Hosts and options may also come from a service file or from the environment. libpq tells what it
 * has found there only of a connection that has been begun. */
static const char *resolve_url(struct session_source *source)
{
    PGconn *begun = pq.connectStartParams((const char *[]){"dbname", NULL},
                                          (const char *[]){source->url, NULL}, 1);
    PQconninfoOption *options = pq.conninfo(begun);
    check(options != NULL);
    const char *problem = take_hosts(source, options);
    take_options(source, options);
    pass_over_open_passfile(source, options);
    pq.conninfoFree(options);
    pq.finish(begun);
    return problem;
}

bool session_source_init(struct session_source *source,
                         const struct store_postgresql_config *config, char *error,
                         size_t error_len)
{
    *source = (struct session_source){.log = config->log, .url = config->url};
    int len = snprintf(source->schema, sizeof(source->schema), "%s_%s", config->name,
                       config->log->region);
    check(len <= SCHEMA_NAME_MAX);
    for (char *at = source->schema + strlen(config->name); *at; at++)
        if (*at == '-')
            *at = '_';
    const char *problem =
        is_readable(config->url)
            ? resolve_url(source)
            : "libpq cannot read this URL: check its percent signs, brackets and parameters";
    if (problem) {
        snprintf(error, error_len, "--store: %s", problem);
        session_source_deinit(source);
    }
    return !problem;
}

void session_source_deinit(struct session_source *source)
{
    arena_deinit(&source->texts);
}

/* ---- Connecting ---- */

enum { KEYWORDS_MAX = 11 };

struct session_keywords {
    const char *names[KEYWORDS_MAX], *values[KEYWORDS_MAX];
};

/* The URL may override what stands before it, and not what stands after it. Keepalives find a
 * connection that a firewall has dropped. */
static struct session_keywords keywords_of(const struct session_source *source, uint32_t host)
{
    const char *const pairs[][2] = {
        {"connect_timeout", "2"},        {"keepalives_idle", "2"},
        {"keepalives_interval", "1"},    {"keepalives_count", "3"},
        {"tcp_user_timeout", "5000"},    {"fallback_application_name", source->application},
        {"dbname", source->hosts[host]}, {"options", source->options},
        {"target_session_attrs", "any"}, {"passfile", source->passfile},
    };
    _Static_assert(array_len(pairs) < KEYWORDS_MAX, "the lists end with NULL");
    struct session_keywords keywords = {0};
    for (size_t i = 0; i < array_len(pairs); i++) {
        keywords.names[i] = pairs[i][0];
        keywords.values[i] = pairs[i][1];
    }
    return keywords;
}

static void log_notice(void *context, const PGresult *notice)
{
    struct buf text cleanup(buf_deinit) = {0};
    session_append_message(&text, pq.resultErrorMessage(notice));
    log_line(context, TRACE_WARN, "store: the server says: %.*s", (int)text.len,
             (const char *)text.at);
}

PGconn *session_connect(const struct session_source *source, uint32_t host)
{
    const struct session_keywords keywords = keywords_of(source, host);
    PGconn *session = pq.connectdbParams(keywords.names, keywords.values, 1);
    check(session != NULL);
    pq.setNoticeReceiver(session, log_notice, (void *)source->log);
    /* Older servers refuse this name in the first packet. A failure shows at the next statement. */
    if (pq.status(session) == CONNECTION_OK && pq.serverVersion(session) >= 170000)
        pq.clear(pq.exec(session, "SET transaction_timeout = 0"));
    return session;
}

/* libpq gives a failed login's SQLSTATE only within its message, and only if the verbosity was set
 * before. PQreset then connects with the time-outs that PQconnectPoll would ignore. */
bool session_is_refused(const struct session_source *source, uint32_t host)
{
    static const char too_many_connections[] = ":  53300\n", invalid_password[] = ":  28P01\n";
    const struct session_keywords keywords = keywords_of(source, host);
    PGconn *session = pq.connectStartParams(keywords.names, keywords.values, 1);
    check(session != NULL);
    pq.setErrorVerbosity(session, PQERRORS_SQLSTATE);
    pq.reset(session);
    const char *message = pq.errorMessage(session);
    bool refused = pq.status(session) != CONNECTION_OK && !strstr(message, too_many_connections) &&
                   (strstr(message, invalid_password) || /* a ping would try it a third time */
                    pq.pingParams(keywords.names, keywords.values, 1) == PQPING_OK);
    pq.finish(session);
    return refused;
}

/* ---- Results ---- */

bool session_number(PGconn *session, const char *statements, int64_t *ret)
{
    PGresult *result cleanup(result_clear) = pq.exec(session, statements);
    if (pq.resultStatus(result) != PGRES_TUPLES_OK || pq.ntuples(result) != 1)
        return false;
    *ret = strtoll(pq.getvalue(result, 0, 0), NULL, 10);
    return true;
}

const char *session_state(const PGresult *result)
{
    const char *state = pq.resultErrorField(result, PG_DIAG_SQLSTATE);
    return state ? state : "";
}

void session_append_message(struct buf *to, const char *message)
{
    bool gap = false;
    for (const char *at = message; *at; at++) {
        if (isspace((unsigned char)*at)) {
            gap = true;
            continue;
        }
        if (gap)
            buf_append_u8(to, ' ');
        gap = false;
        buf_append_u8(to, (uint8_t)*at);
    }
}

void session_exit(const struct log *log, int code, const char *what, const char *message)
{
    struct buf text = {0};
    buf_append_text(&text, what);
    if (message && *message) {
        buf_append_text(&text, ": ");
        session_append_message(&text, message);
    }
    buf_append_u8(&text, 0);
    log_line(log, TRACE_ERROR, "store: %s", (const char *)text.at);
    store_tell(STORE_LINE_TROUBLE, (const char *)text.at);
    _exit(code);
}
