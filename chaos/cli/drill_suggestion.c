/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a first tidemark.yaml for a serverless project, with a request for each route. */

#include "chaos/cli/drill_command.h"

#include <fnmatch.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text_output.h"
#include "chaos/template/route53_routing.h"
#include "conflict/base/alloc.h"

enum { REQUESTS_MAX = 20 };

static bool is_like(const char *key, const char *pattern)
{
    return fnmatch(pattern, key, FNM_EXTMATCH) == 0;
}

/* Each parameter of the path becomes {id}. That is new in each request, so a request that needs an
 * existing item is only a comment. */
static void write_request(const char *key, struct buf *to)
{
    struct buf line cleanup(buf_deinit) = {0};
    const bool takes_any = is_like(key, "@(ANY |$)*");
    const char *path = strchr(key, '/') != NULL ? strchr(key, '/') : "/";
    buf_printf(&line, "%.*s ", takes_any ? 3 : (int)strcspn(key, " "), takes_any ? "GET" : key);
    for (const char *at = path; *at != 0; at++) {
        const char *end = *at == '{' ? strchr(at, '}') : NULL;
        if (end != NULL)
            buf_append_text(&line, "{id}");
        else
            buf_append(&line, *at == '\'' ? "''" : at, *at == '\'' ? 2 : 1);
        at = end != NULL ? end : at;
    }
    const bool creates = is_like(key, "@(POST|PUT) *");
    if (creates || strchr(key, '{') == NULL)
        buf_printf(to, "    - '%s%s'\n", buf_text(&line),
                   is_like(key, "P*") ? " {\"id\": \"{id}\"}" : "");
    else
        buf_printf(to, "    # - '%s' needs an item that exists: name one, or write a journey\n",
                   buf_text(&line));
}

bool drill_suggest_file(void)
{
    struct config config cleanup(config_deinit);
    struct buf ignored cleanup(buf_deinit) = {0}, requests cleanup(buf_deinit) = {0};
    const char *health = NULL;
    uint32_t count = 0;
    config_init(&config);
    config.sources.tables = json_pack("[s]", ".");
    const struct templates_request request = {
        &config.sources,      config.regions[0],
        &config.accounts,     UINT64_C(1) << config.regions[0],
        .of_functions = true, .with_routes = true};
    struct table_plans plans cleanup(plans_deinit);
    if (!config_read_templates(&request, &plans, &ignored))
        return false;
    json_t *routes = NULL;
    json_each_member(region, stack, plans.functions.stacks)
        routes = json_array_size(routes) > 0 ? routes : json_object_get(stack, "routes");
    json_each(route, routes) {
        const char *key = json_get_text(route, "key");
        if (health == NULL && is_like(key, "@(GET|ANY) */health*([a-z-])"))
            health = strchr(key, '/');
        else if (!is_like(key, "@(OPTIONS|HEAD) *") && count++ < REQUESTS_MAX)
            write_request(key, &requests);
    }
    if (count == 0)
        return false;
    printf("tables: .\n");
    /* Leave the path to the template's own checks, because `health` would hide a wrong one. */
    if (!route53_routing_exists(&plans))
        printf("%shealth: %s\n", health != NULL ? "" : "# ", health != NULL ? health : "/PATH");
    printf("drill:\n  # rto: 3m\n  # rpo: 5s\n  requests:\n%s", buf_text(&requests));
    fflush(stdout);
    return true;
}
