/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/template/route53.h"

#include "chaos/base/text/text_output.h"
#include "conflict/base/alloc.h"
#include "conflict/base/array.h"

enum { TEXT_BYTES_MAX = 4096 }; /* more than any setting takes, so a text that is cut is refused */

const struct route53_path route53_paths[ROUTE53_FIELD_COUNT] = {
#define X(name, of_check, in_template, in_terraform) {of_check, in_template, in_terraform},
    ROUTE53_FIELD_MAP(X)
#undef X
};

/* Copies the text as one line, because messages quote it. NULL stays NULL. */
static const char *copy_line(struct table_plans *plans, const char *text)
{
    struct buf line cleanup(buf_deinit) = {0};
    if (text == NULL)
        return NULL;
    text_line(bytes_text(text), TEXT_BYTES_MAX, &line);
    return bytes_copy_text(&plans->arena, buf_view(&line));
}

struct route53_resource *route53_add(struct table_plans *plans,
                                     const struct route53_resource *route)
{
    if (!route->is_check && !route53_fails_over(route) && !route53_has(route, ROUTE53_SET) &&
        route->doubt == NULL)
        return NULL;
    plans->has_routing |= route53_fails_over(route);
    plans->lacks_routes |= plans->route_count == ROUTES_MAX;
    if (plans->route_count == ROUTES_MAX)
        return NULL;
    struct route53_resource *kept =
        arena_add(&plans->arena, plans->routes, plans->route_count, plans->route_cap);
    *kept = *route;
    kept->file = copy_line(plans, route->file);
    kept->name = copy_line(plans, route->name);
    kept->doubt = copy_line(plans, route->doubt);
    kept->check_names = plans_own(plans, json_object());
    for (struct route53_value *at = kept->values; at < kept->values + ROUTE53_FIELD_COUNT; at++)
        *at = (struct route53_value){copy_line(plans, at->text), copy_line(plans, at->doubt),
                                     at->line > 0 ? at->line : route->line};
    return kept;
}

void route53_add_name(struct route53_resource *route, const char *name)
{
    if (name != NULL)
        json_object_set_new_nocheck(route->check_names, name, json_true());
}
