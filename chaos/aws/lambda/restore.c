/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a wiped Region of a run the triggers of its template back. On AWS, the stack that brings
 * back a table also brings its triggers, and a run has no step in which its user could do that. The
 * audit of each trigger reports when the table has a stream again. */

#include "chaos/aws/lambda/lambda_internal.h"

void lambda_keep_mappings(struct cluster *cluster)
{
    struct lambda *lambda = lambda_find(cluster);
    if (lambda != NULL)
        list_each_of(const struct trigger, trigger, &lambda->triggers)
            json_object_set_new(lambda->lasting, mapping_uuid(trigger->mapping), json_true());
}

void restore_note_wipe(struct lambda *lambda, const struct aws_region *region)
{
    if (json_object_get(lambda->wiped, region->name) == NULL)
        json_object_set_new(lambda->wiped, region->name, json_object());
    json_each_member(uuid, mapping, aws_all(region, &lambda_mappings))
        if (json_object_get(lambda->lasting, uuid) != NULL && mapping_is_enabled(mapping))
            json_object_set(json_object_get(lambda->wiped, region->name), uuid, mapping);
}

static bool is_mapped(const struct aws_region *region, const char *stream, const json_t *function)
{
    json_each_member(uuid, mapping, aws_all(region, &lambda_mappings))
        if (json_has_text(mapping_config(mapping), "EventSourceArn", stream) &&
            json_equal(json_object_get(mapping_config(mapping), "FunctionArn"), function))
            return true;
    return false;
}

/* A new mapping has no positions, so it reads the new stream from its first record. */
void restore_mappings(struct aws_region *region, const char *table, const char *stream)
{
    json_t *wiped = json_object_get(lambda_get(region->cluster)->wiped, region->name);
    json_t *all cleanup(json_release) = json_copy(wiped);
    json_each_member(uuid, old, all) {
        if (!json_has_text(old, "table", table))
            continue;
        json_object_del(wiped, uuid);
        json_t *config = mapping_config(old);
        if (is_mapped(region, stream, json_object_get(config, "FunctionArn")))
            continue;
        json_object_set_new(config, "EventSourceArn", json_string(stream));
        json_t *mapping = json_pack("{s:O, s:s, s:O}", "config", config, "table", table, "regions",
                                    json_object_get(old, "regions"));
        if (aws_put(region, &lambda_mappings, uuid, mapping))
            trigger_apply(region, mapping);
    }
}
