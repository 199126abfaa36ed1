/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces the preset `template` by the records and checks that the files of tables give. That
 * happens before a scenario is written or saved, so a saved run is judged again without those
 * files. */

#include "chaos/cluster/config/config.h"

#include "chaos/base/os/terminal.h"
#include "chaos/template/route53_routing.h"
#include "conflict/base/alloc.h"

enum { READINGS_MAX = 3 }; /* a value may come through two exports */

bool config_read_templates(const struct templates_request *request, struct table_plans *plans,
                           struct buf *error)
{
    const struct table_sources sources = {.tables = request->sources->tables,
                                          .parameters = request->sources->parameters,
                                          .stacks =
                                              request->of_functions ? request->sources->stacks : 0,
                                          .piped = request->sources->piped};
    json_t *earlier cleanup(json_release) = json_object();
    for (uint32_t readings = 1;; readings++) {
        plans_init(plans, request->region, request->accounts);
        plans->exports = (struct plan_exports){earlier, .found = plans_own(plans, json_object())};
        plans->routes.regions = request->regions;
        plans->routes.places = json_object_get(request->given, "places");
        plans->functions.stacks = request->of_functions ? plans_own(plans, json_object()) : NULL;
        plans->functions.with_routes = request->with_routes;
        plans->emulated.made = request->made;
        plans->emulated.resources = request->made != NULL ? plans_own(plans, json_array()) : NULL;
        if (!sources_read(&sources, plans, error))
            return false;
        if (!plans->exports.are_imported || json_equal(earlier, plans->exports.found) ||
            !(request->of_functions || route53_routing_exists(plans)) || readings == READINGS_MAX)
            return true;
        json_object_update(earlier, plans->exports.found);
        plans_deinit(plans);
    }
}

json_t *config_read_routing(const struct templates_request *request, struct buf *error)
{
    if (request->sources->piped == NULL && sources_has_pipe(request->sources)) {
        buf_append_text(error, "routing: `template` reads the files of --tables twice, and a pipe "
                               "can be read only once: save it to a file\n");
        return NULL;
    }
    struct buf report cleanup(buf_deinit) = {0};
    struct table_plans plans cleanup(plans_deinit);
    if (!config_read_templates(request, &plans, error))
        return NULL;
    json_t *settings = request->is_optional && !route53_routing_exists(&plans)
                           ? json_object()
                           : route53_routing_choose(&plans, request->given, &report, error);
    if (settings == NULL)
        return NULL;
    json_object_set_new(settings, "preset", json_string("route53"));
    if (request->with_notes)
        terminal_print_lines(buf_view(&report));
    return settings;
}
