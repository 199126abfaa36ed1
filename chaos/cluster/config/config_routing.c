/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces the preset `template` by the settings that the files of tables give. That happens before
 * a scenario is written or saved, so a saved run is judged again without those files. */

#include "chaos/cluster/config/config.h"

#include "chaos/base/os/terminal.h"
#include "chaos/template/route53_routing.h"
#include "conflict/base/alloc.h"

json_t *config_read_routing(const struct routing_request *request, struct buf *error)
{
    const struct table_sources sources = {.tables = request->sources->tables,
                                          .parameters = request->sources->parameters,
                                          .piped = request->sources->piped};
    struct buf report cleanup(buf_deinit) = {0};
    struct table_plans plans cleanup(plans_deinit);
    plans_init(&plans, request->region, request->accounts);
    if (sources.piped == NULL && sources_has_pipe(&sources)) {
        buf_append_text(error, "routing: `template` reads the files of --tables twice, and a pipe "
                               "can be read only once: save it to a file\n");
        return NULL;
    }
    json_t *settings = sources_read(&sources, &plans, error)
                           ? route53_routing_choose(&plans, request->given, &report, error)
                           : NULL;
    if (settings == NULL)
        return NULL;
    json_object_set_new(settings, "preset", json_string("route53"));
    if (request->with_notes)
        terminal_print_lines(buf_view(&report));
    return settings;
}
