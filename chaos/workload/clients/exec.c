/* SPDX-License-Identifier: Apache-2.0 */
/* A user's own program in place of our clients. It finds the cluster where every AWS SDK looks, in
 * its environment, and runs under a supervisor, so that what it started ends with it. It is started
 * once, by the first phase that is not idle, and may end when it likes: the phases go on. */

#include "chaos/workload/clients/exec.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <strings.h>
#include <sys/wait.h>
#include <unistd.h>

#include "chaos/base/os/network.h"
#include "chaos/base/text/text.h"
#include "chaos/scenario/credentials.h"
#include "chaos/workload/clients/workload_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/time_units.h"

/* Later it is the program's own, or of something that it had started. */
#define BEGINNING_NS SECOND_NS

/* ---- Environment ---- */

/* NULL: the variable is not set. */
static char **find(const struct text_list *environment, const char *name)
{
    size_t len = strlen(name);
    for (uint32_t i = 0; i < environment->count; i++)
        if (strncmp(environment->at[i], name, len) == 0 && environment->at[i][len] == '=')
            return &environment->at[i];
    return NULL;
}

static const char *value_of(const struct text_list *environment, const char *name)
{
    char *const *pair = find(environment, name);
    return pair != NULL ? *pair + strlen(name) + 1 : NULL;
}

static void set(struct text_list *environment, const char *name, const char *value)
{
    char **pair = find(environment, name);
    if (pair == NULL) {
        text_list_add(environment, "%s=%s", name, value);
        return;
    }
    free(*pair);
    *pair = text_new("%s=%s", name, value);
}

static bool user_has(const struct text_list *environment, const char *name)
{
    const char *value = value_of(environment, name);
    return value != NULL && *value != 0;
}

/* Sets TIDEMARK_ENDPOINT_US_EAST_1 and its like. */
static void set_endpoints(const struct exec_cluster *cluster, struct text_list *environment)
{
    const char *region;
    json_t *address;
    json_object_foreach(cluster->endpoints, region, address)
    {
        char *name cleanup(text_release) = text_new("TIDEMARK_ENDPOINT_%s", region);
        char *url cleanup(text_release) =
            text_new("%s://%s", cluster->tls ? "https" : "http", json_string_value(address));
        for (char *at = name; *at != 0; at++)
            *at = (char)(*at == '-' ? '_' : toupper(*at));
        set(environment, name, url);
    }
}

/* `all_services` also sends the calls to other AWS services to the front door. */
static void set_cluster(const struct exec_cluster *cluster, bool all_services,
                        struct text_list *environment)
{
    char *first cleanup(text_release) = xstrndup(cluster->regions, strcspn(cluster->regions, ","));
    char url[300];
    snprintf(url, sizeof(url), "%s://%s", cluster->tls ? "https" : "http", cluster->door);
    set(environment, "TIDEMARK_ENDPOINT", url);
    set_endpoints(cluster, environment);
    /* A sandbox needs no endpoint, unless the user's own would take DynamoDB's calls away. */
    if (cluster->sandbox == NULL || user_has(environment, "AWS_ENDPOINT_URL")) {
        set(environment, "AWS_ENDPOINT_URL_DYNAMODB", url);
        set(environment, "AWS_ENDPOINT_URL_DYNAMODB_STREAMS", url);
        if (cluster->service != NULL)
            set(environment, "AWS_ENDPOINT_URL_ROUTE53_RECOVERY_CLUSTER", url);
    }
    if (cluster->service != NULL)
        set(environment, "TIDEMARK_SERVICE_URL", cluster->service);
    /* With `true` here or in the AWS config file, an SDK would go to the real AWS. */
    set(environment, "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "false");
    if (all_services && cluster->sandbox == NULL)
        set(environment, "AWS_ENDPOINT_URL", url);
    if (cluster->ca_file != NULL) {
        set(environment, "AWS_CA_BUNDLE", cluster->ca_file);
        set(environment, "NODE_EXTRA_CA_CERTS", cluster->ca_file);
    }
    snprintf(url, sizeof(url), "http://%s", cluster->control);
    set(environment, "TIDEMARK_CONTROL", url);
    set(environment, "TIDEMARK_REGIONS", cluster->regions);
    exec_place(environment, first, NULL);
}

/* Points AWS_CONFIG_FILE at an empty regular file, if one can be made. PHP warns of /dev/null. */
static void set_empty_config(const char *data, struct text_list *environment)
{
    char *directory cleanup(text_release) = realpath(data, NULL);
    if (directory == NULL)
        return;
    char *path cleanup(text_release) = text_new("%s/empty-aws-config", directory);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644);
    if (fd < 0)
        return;
    close(fd);
    set(environment, "AWS_CONFIG_FILE", path);
}

/* Whether the user's variable would send a program's calls past the sandbox's names. */
static bool bypasses_sandbox(const char *name)
{
    static const char *const names[] = {"HTTP_PROXY",
                                        "HTTPS_PROXY",
                                        "ALL_PROXY",
                                        "NO_PROXY",
                                        "AWS_ENDPOINT_URL_DYNAMODB",
                                        "AWS_ENDPOINT_URL_DYNAMODB_STREAMS",
                                        "AWS_ENDPOINT_URL_ROUTE53_RECOVERY_CLUSTER"};
    for (size_t i = 0; i < array_len(names); i++)
        if (strcasecmp(name, names[i]) == 0)
            return true;
    return false;
}

/* Appends the trust store to the user's options. The JVM knows both kinds of quotes, but no escape.
 */
static void set_java_trust(const char *directory, struct text_list *environment)
{
    struct buf options cleanup(buf_deinit) = {0};
    const char *own = value_of(environment, "JAVA_TOOL_OPTIONS");
    if (own != NULL)
        buf_printf(&options, "%s ", own);
    buf_append_text(&options, "-Djavax.net.ssl.trustStoreType=PKCS12 -Djavax.net.ssl.trustStore=");
    for (const char *at = directory; *at != 0; at++)
        buf_printf(&options,
                   *at == '\''                           ? "\"%c\""
                   : *at == '"' || isspace((uint8_t)*at) ? "'%c'"
                                                         : "%c",
                   *at);
    buf_append_text(&options, "/" EXEC_TRUST_STORE_FILE);
    set(environment, "JAVA_TOOL_OPTIONS", buf_text(&options));
}

static void set_sandbox(const char *directory, struct text_list *environment)
{
    char *ca_file cleanup(text_release) = text_new("%s/" EXEC_CA_FILE, directory);
    set(environment, "AWS_CA_BUNDLE", ca_file);
    set(environment, "NODE_EXTRA_CA_CERTS", ca_file);
    set(environment, "SSL_CERT_FILE", ca_file);
    char *bundle cleanup(text_release) = text_new("%s/" NETWORK_CA_BUNDLE_FILE, directory);
    set(environment, "CURL_CA_BUNDLE", bundle);
    set(environment, "REQUESTS_CA_BUNDLE", bundle); /* Python's requests has a bundle of its own */
    set_java_trust(directory, environment);
    set(environment, "AWS_EC2_METADATA_DISABLED", "true");
}

void exec_place(struct text_list *environment, const char *region, const char *port)
{
    set(environment, "AWS_REGION", region);
    set(environment, "AWS_DEFAULT_REGION", region); /* older SDKs */
    if (port != NULL)
        set(environment, "PORT", port);
}

/* `pairs` may be NULL. */
static void inherit(const struct exec_cluster *cluster, const char *const *pairs,
                    struct text_list *environment)
{
    for (const char *const *at = pairs; at != NULL && *at != NULL; at++) {
        const char *equals = strchr(*at, '=');
        if (equals == NULL)
            continue;
        char *name cleanup(text_release) = xstrndup(*at, (size_t)(equals - *at));
        if (cluster->sandbox == NULL || !bypasses_sandbox(name))
            set(environment, name, equals + 1);
    }
}

void exec_environment(const struct exec_cluster *cluster, struct text_list *environment)
{
    char seed[24];
    struct text_list inherited cleanup(text_list_deinit) = {0};
    credentials_inherit(cluster->pass_credentials, cluster->variables, &inherited);
    inherit(cluster, (const char *const *)inherited.at, environment);
    if (!cluster->pass_credentials && cluster->data != NULL)
        set_empty_config(cluster->data, environment);
    inherit(cluster, cluster->variables, environment);
    set_cluster(cluster,
                cluster->endpoint == SCENARIO_ENDPOINT_ALL &&
                    !user_has(environment, "AWS_ENDPOINT_URL"),
                environment);
    if (cluster->sandbox != NULL)
        set_sandbox(cluster->sandbox->directory, environment);
    snprintf(seed, sizeof(seed), "%" PRIu64, cluster->seed);
    set(environment, "TIDEMARK_SEED", seed);
    if (cluster->explores)
        set(environment, "TIDEMARK_EXPLORE", "1");
}

void exec_test_environment(const struct exec_cluster *cluster, struct text_list *environment)
{
    set_cluster(cluster, false, environment);
    if (cluster->pass_credentials)
        return;
    for (const struct credentials_variable *at = credentials_variables; at->name != NULL; at++)
        if (at->value != NULL)
            set(environment, at->name, at->value);
    /* For a caller that only adds variables. SDKs take an empty token for none. */
    set(environment, "AWS_SESSION_TOKEN", "");
    set(environment, "AWS_SECURITY_TOKEN", "");
}

static void build(const struct workload *workload, struct text_list *environment)
{
    const struct workload_config *config = &workload->config;
    const struct scenario_cluster *cluster = &config->scenario->cluster;
    struct buf names cleanup(buf_deinit) = {0};
    for (uint8_t i = 0; i < workload->data_count; i++)
        buf_printf(&names, "%s%s", i > 0 ? "," : "", cluster->region[i].name);
    exec_environment(&(struct exec_cluster){.door = config->door ? config->door : "",
                                            .control = config->control ? config->control : "",
                                            .regions = buf_text(&names),
                                            .data = config->data,
                                            .service = config->service,
                                            .sandbox = config->sandbox,
                                            .endpoints = config->endpoints,
                                            .variables = config->scenario->variables.at,
                                            .seed = config->seed,
                                            .endpoint = workload->settings->endpoint,
                                            .pass_credentials = cluster->pass_credentials},
                     environment);
}

/* ---- The program ---- */

static void ended(struct workload *workload, int code)
{
    workload->process_runs = false;
    workload->process_ended = true;
    workload->exit_code = code;
    workload->never_began =
        (code == EXIT_NOT_STARTED || code == EXIT_NOT_A_PROGRAM) &&
        workload->config.loop->mono_ns - workload->process_from_ns < BEGINNING_NS;
    uv_timer_stop(&workload->kill_timer);
    workload_check_stopped(workload);
}

/* What the supervisor has ended with is what the program has. */
static void on_child(uv_signal_t *handle, int number)
{
    (void)number;
    struct workload *workload = handle->data;
    int code;
    if (workload->process_runs && program_supervisor_reap(&workload->supervisor, WNOHANG, &code))
        ended(workload, code);
}

static const char url_mark[] = "{url}";

const char *workload_find_url(const char *word)
{
    const char *equals = word + strcspn(word, "= ");
    const char *at = strncmp(word, "--", 2) == 0 && *equals == '=' ? equals + 1 : word;
    return strncmp(at, url_mark, strlen(url_mark)) == 0 ? at : NULL;
}

static void add_word(const char *word, const char *url, struct text_list *to)
{
    const char *at = workload_find_url(word);
    if (url != NULL && at != NULL)
        text_list_add(to, "%.*s%s%s", (int)(at - word), word, url, at + strlen(url_mark));
    else
        text_list_add(to, "%s", word);
}

bool workload_start_command(const struct workload *workload, const char *const *argv,
                            const char *path, const struct text_list *variables,
                            struct program_supervisor *ret)
{
    int fd = path ? open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644) : STDERR_FILENO;
    if (fd < 0) {
        dprintf(STDERR_FILENO, "%s can't be written: %s\n", path, strerror(errno));
        return false;
    }
    struct text_list environment cleanup(text_list_deinit) = {0};
    build(workload, &environment);
    for (uint32_t i = 0; variables != NULL && i < variables->count; i++) {
        char *name cleanup(text_release) =
            xstrndup(variables->at[i], strcspn(variables->at[i], "="));
        set(&environment, name, variables->at[i] + strlen(name) + 1);
    }
    if (argv == workload->settings->exec && workload->config.operations != NULL)
        set(&environment, "TIDEMARK_OPERATIONS", workload->config.operations);
    struct text_list words cleanup(text_list_deinit) = {0};
    for (const char *const *word = argv; *word != NULL; word++)
        add_word(*word, workload->config.service, &words);
    const struct program_supervisor_config config = {.argv = words.at,
                                                     .environment = environment.at,
                                                     .output = fd,
                                                     .mask = workload->config.mask,
                                                     .network = workload->config.sandbox,
                                                     .output_max = workload->config.output_max > 0
                                                                       ? workload->config.output_max
                                                                       : SUPERVISOR_OUTPUT_MAX};
    int reason = program_supervisor_start(&config, ret);
    if (reason != 0)
        dprintf(fd, "%s can't be started: %s\n", argv[0], program_supervisor_error(argv, reason));
    if (path != NULL)
        close(fd);
    return reason == 0;
}

void exec_start(struct workload *workload)
{
    if (workload->process_used || workload->settings->exec == NULL)
        return;
    workload->process_used = true;
    workload->process_from_ns = workload->config.loop->mono_ns;
    check(uv_signal_start(&workload->child, on_child, SIGCHLD) == 0);
    workload->process_runs = workload_start_command(
        workload, workload->settings->exec, workload->config.output, NULL, &workload->supervisor);
    if (!workload->process_runs)
        ended(workload, EXIT_NOT_STARTED);
}

static void on_kill_timer(uv_timer_t *timer)
{
    struct workload *workload = timer->data;
    if (workload->process_runs)
        program_supervisor_kill(&workload->supervisor);
}

void exec_stop(struct workload *workload)
{
    if (!workload->process_runs)
        return;
    program_supervisor_ask(&workload->supervisor);
    check(uv_timer_start(&workload->kill_timer, on_kill_timer, WORKLOAD_KILL_AFTER_MS, 0) == 0);
}

void exec_free(struct workload *workload)
{
    if (!workload->process_runs)
        return;
    program_supervisor_kill(&workload->supervisor);
    (void)program_supervisor_reap(&workload->supervisor, 0, &workload->exit_code);
}

bool workload_exited(const struct workload *workload, int *ret_code)
{
    if (workload->process_ended)
        *ret_code = workload->exit_code;
    return workload->process_ended;
}

void workload_set_mask(struct workload *workload, const struct mask *mask)
{
    workload->config.mask = mask;
}

bool workload_never_began(const struct workload *workload)
{
    return workload->never_began;
}
