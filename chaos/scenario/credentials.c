/* SPDX-License-Identifier: Apache-2.0 */
/* The test helpers act before a cluster runs, so each has its own copy of these lists.
 * tests/live/lib/planted_keys.py holds all copies to one set. */

#include "chaos/scenario/credentials.h"

#include <ctype.h>
#include <unistd.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

/* A missing file would not do: JavaScript's SDK v2 then fails, and .NET's reads ~/.aws. */
#define EMPTY_FILE "/dev/null"

const struct credentials_variable credentials_variables[] = {
    {"AWS_ACCESS_KEY_ID", .value = CREDENTIALS_MADE_UP_KEY},
    {"AWS_SECRET_ACCESS_KEY", .value = CREDENTIALS_MADE_UP_KEY},
    {.name = "AWS_SESSION_TOKEN"},
    {.name = "AWS_SECURITY_TOKEN"},
    {.name = "AWS_CREDENTIAL_EXPIRATION"},
    {"AWS_ACCESS_KEY", .is_source = true}, /* Java v1 and Go */
    {.name = "AWS_SECRET_KEY"},
    {"AMAZON_ACCESS_KEY_ID", .is_source = true}, /* JavaScript v2 */
    {.name = "AMAZON_SECRET_ACCESS_KEY"},
    {.name = "AMAZON_SESSION_TOKEN"},
    {.name = "AWS_BEARER_TOKEN_BEDROCK"},

    {"AWS_PROFILE", .is_source = true},
    {"AWS_DEFAULT_PROFILE", .is_source = true},
    {"AWS_CONFIG_FILE", .value = EMPTY_FILE},
    {"AWS_SHARED_CREDENTIALS_FILE", EMPTY_FILE, .is_source = true},
    {"AWS_SDK_LOAD_CONFIG", .value = "1"}, /* else JavaScript v2 ignores those two, for ~/.aws */
    {"AWS_CREDENTIAL_PROFILES_FILE", EMPTY_FILE, .is_source = true}, /* Java v1 */
    {"AWS_CREDENTIAL_FILE", .is_source = true},                      /* botocore */
    {"BOTO_CONFIG", EMPTY_FILE, .is_source = true}, /* else botocore reads ~/.boto */
    {.name = "AWS_LOGIN_CACHE_DIRECTORY"},

    {"AWS_WEB_IDENTITY_TOKEN_FILE", .is_source = true},
    {.name = "AWS_ROLE_ARN"},
    {.name = "AWS_ROLE_SESSION_NAME"},
    {"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", .is_source = true},
    {"AWS_CONTAINER_CREDENTIALS_FULL_URI", .is_source = true},
    {.name = "AWS_CONTAINER_AUTHORIZATION_TOKEN"},
    {.name = "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"},
    {"AWS_EC2_METADATA_DISABLED", .value = "true"},
    /* The discard port, because fromInstanceMetadata() of JavaScript v3 ignores that switch. */
    {"AWS_EC2_METADATA_SERVICE_ENDPOINT", .value = "http://127.0.0.1:9"},
    {0},
};

/* The JVM reads its options from the first three, and start scripts from the others. */
static const char *const java_variables[] = {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS",
                                             "_JAVA_OPTIONS",     "JAVA_OPTS",
                                             "MAVEN_OPTS",        "GRADLE_OPTS"};

/* Java's SDK prefers these system properties, which all begin with "aws.", to the variables. */
static const char *const java_properties[] = {"accessKeyId",
                                              "secretAccessKey",
                                              "secretKey",
                                              "sessionToken",
                                              "bearerTokenBedrock",
                                              "profile",
                                              "configFile",
                                              "sharedCredentialsFile",
                                              "webIdentityTokenFile",
                                              "roleArn",
                                              "roleSessionName",
                                              "containerCredentialsPath",
                                              "containerCredentialsFullUri",
                                              "containerAuthorizationToken",
                                              "containerAuthorizationTokenFile",
                                              "disableEc2Metadata",
                                              "ec2MetadataServiceEndpoint"};

static bool sets(const char *pair, const char *name)
{
    size_t len = strlen(name);
    return strncmp(pair, name, len) == 0 && pair[len] == '=';
}

static bool is_named(const char *const *named, const char *name)
{
    for (; named != NULL && *named != NULL; named++)
        if (sets(*named, name))
            return true;
    return false;
}

static bool is_credential(const char *pair)
{
    for (const struct credentials_variable *at = credentials_variables; at->name != NULL; at++)
        if (sets(pair, at->name))
            return true;
    return false;
}

/* Returns the end of the JVM's option that begins here. Quotes hold spaces, and have no escape. */
static const char *find_option_end(const char *at)
{
    for (char quote = 0; *at != 0 && (quote != 0 || !isspace((uint8_t)*at)); at++)
        if (quote != 0 ? *at == quote : *at == '"' || *at == '\'')
            quote = quote != 0 ? 0 : *at;
    return at;
}

static bool is_credential_option(const char *option)
{
    static const char start[] = "-Daws.";
    option += strspn(option, "\"'");
    for (size_t i = 0; i < array_len(java_properties); i++)
        if (strncmp(option, start, strlen(start)) == 0 &&
            sets(option + strlen(start), java_properties[i]))
            return true;
    return false;
}

/* Adds a variable of the JVM's options, without those that name credentials. */
static void add_java_options(const char *pair, struct text_list *to)
{
    struct buf kept cleanup(buf_deinit) = {0};
    const char *at = strchr(pair, '=') + 1;
    buf_append(&kept, pair, (size_t)(at - pair));
    for (const char *end; *at != 0; at = end) {
        end = isspace((uint8_t)*at) ? at + 1 : find_option_end(at);
        if (!is_credential_option(at))
            buf_append(&kept, at, (size_t)(end - at));
    }
    text_list_add(to, "%s", buf_text(&kept));
}

static void add_without_credentials(const char *pair, struct text_list *to)
{
    for (size_t i = 0; i < array_len(java_variables); i++) {
        if (sets(pair, java_variables[i])) {
            add_java_options(pair, to);
            return;
        }
    }
    if (!is_credential(pair))
        text_list_add(to, "%s", pair);
}

/* Adds the replacements. It leaves out the keys if they would hide a source that the user names. */
static void add_made_up(const char *const *named, struct text_list *to)
{
    bool has_source = false;
    for (const struct credentials_variable *at = credentials_variables; at->name != NULL; at++)
        has_source |= at->is_source && is_named(named, at->name);
    for (const struct credentials_variable *at = credentials_variables; at->name != NULL; at++)
        if (at->value != NULL && !(has_source && strcmp(at->value, CREDENTIALS_MADE_UP_KEY) == 0))
            text_list_add(to, "%s=%s", at->name, at->value);
}

void credentials_inherit(bool pass, const char *const *named, struct text_list *ret)
{
    check(ret->count == 0);
    text_list_add(ret, CREDENTIALS_DECISION "=%s", pass ? "passed" : "made-up");
    for (char **pair = environ; *pair != NULL; pair++) {
        if (sets(*pair, CREDENTIALS_DECISION))
            continue;
        if (pass)
            text_list_add(ret, "%s", *pair);
        else
            add_without_credentials(*pair, ret);
    }
    if (!pass)
        add_made_up(named, ret);
}

bool credentials_check(bool pass, const char *const *named, struct buf *error)
{
    return pass || !(is_named(named, "AWS_PROFILE") || is_named(named, "AWS_DEFAULT_PROFILE")) ||
           is_named(named, "AWS_CONFIG_FILE") || is_named(named, "AWS_SHARED_CREDENTIALS_FILE") ||
           text_fail(error, "env names an AWS profile, but your commands do not get the files of "
                            "~/.aws. Name the profile's file in AWS_CONFIG_FILE or "
                            "AWS_SHARED_CREDENTIALS_FILE there, or add `pass_credentials: true`");
}
