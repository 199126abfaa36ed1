/* SPDX-License-Identifier: Apache-2.0 */
/* A file of tables. Any text is refused with a message, or gives plans that passed their checks.
 * The same holds for its routing. */

#include "chaos/template/route53_routing.h"
#include "chaos/template/table_file.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct bytes input;

/* Each file that a serverless.yml includes is the input itself. */
static bool read_text(const char *path, struct buf *to, struct buf *error)
{
    (void)error;
    buf_reserve(to, 1);
    buf_append_bytes(to, input);
    return strstr(path, "none") == NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct table_plans plans cleanup(plans_deinit);
    struct buf error cleanup(buf_deinit) = {0};
    plans_init(&plans, 1, NULL);
    input = bytes_make(data, size);
    plans.read_text = read_text;
    plans.routes.regions = 0xff << 1;
    plans.functions = (struct plan_functions){3 << 1, .stacks = plans_own(&plans, json_object()),
                                              .with_routes = true};
    plans.exports.earlier = plans.exports.found = plans_own(&plans, json_object());
    json_object_set_new(plans.parameters, "Given", json_string("a,b"));
    bool good = table_file_read(&plans, "fuzz", input, NULL, &error);
    check(good == (error.len == 0));
    for (const struct table_plan *plan = plans.first; plan != NULL; plan = plan->next) {
        check(plan->shape.schema != NULL);
        check(plan->replica_count == (uint32_t)__builtin_popcountll(plan_regions(plan)));
    }
    struct buf report cleanup(buf_deinit) = {0}, causes cleanup(buf_deinit) = {0};
    json_t *routing cleanup(json_release) = route53_routing_choose(&plans, NULL, &report, &causes);
    check((routing != NULL) == (causes.len == 0));
    check(routing == NULL || route53_routing_exists(&plans));
    return 0;
}
