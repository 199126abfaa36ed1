/* SPDX-License-Identifier: Apache-2.0 */
/* The lines of /v1/lost, as `tidemark rpo` and `tidemark conflicts` list them. Programs read these
 * lists, so a line ends with its `why`. What that means is told below the list. */

#include "chaos/base/text/json_get.h"
#include "chaos/live/render/render_internal.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

enum { WRITES_SHOWN_MAX = 20 };

/* ---- Reasons in words ---- */

static void say_holders(json_t *write, bool with_state, struct buf *to)
{
    const char *before = "";
    json_each(holder, json_object_get(write, "held_by")) {
        buf_printf(to, "%s%s", before, text(holder, "region"));
        before = ", ";
        if (with_state)
            buf_printf(to, " (%s)", text(holder, "state"));
    }
}

static void say_reason(json_t *write, struct buf *to)
{
    if (json_has_text(write, "why", "region_down")) {
        bool returns = false; /* a key may be gone for good */
        json_each(holder, json_object_get(write, "held_by"))
            returns |= !json_has_text(holder, "state", "keyless");
        buf_append_text(to,
                        returns ? "not lost for good, but only in " : "unreadable, and only in ");
        buf_append_text(to, json_get_flag(write, "held_by_some") ? "one or more of " : "");
        say_holders(write, true, to);
        buf_append_text(to, json_get_flag(write, "or_witness") ? " or in a witness" : "");
    } else if (json_has_text(write, "why", "lost_with_disk")) {
        buf_printf(to, "lost with the data of %s", text(write, "lost_in"));
    } else if (json_has_text(write, "why", "replica_removed")) {
        buf_printf(to, "lost when the replica in %s was removed", text(write, "lost_in"));
    } else if (!json_has_text(write, "why", "overwritten")) {
        buf_append_text(to, "missing for no known reason, which is a bug of Tidemark");
    } else if (json_array_size(json_object_get(write, "held_by")) > 0) {
        buf_append_text(to, "will be replaced when the winning write reaches ");
        say_holders(write, false, to);
    } else if (json_get_flag(write, "late")) {
        buf_append_text(to, "replaced by a late request, which its client had given up");
    } else {
        buf_append_text(to, "replaced by a concurrent write in another Region");
    }
}

/* `reasons` has the number of writes for each text. */
static void count_reason(json_t *reasons, json_t *write)
{
    struct buf words cleanup(buf_deinit) = {0};
    buf_printf(&words, "%s: ", text(write, "why"));
    say_reason(write, &words);
    const char *reason = buf_text(&words);
    json_object_set_new(reasons, reason, json_integer(json_get_integer(reasons, reason) + 1));
}

/* ---- Lists ---- */

static void render_write(json_t *write, struct buf *to)
{
    buf_printf(to, "  %s  %s  %s ", render_instant(write, "at_ms").text, text(write, "table"),
               json_has_text(write, "operation", "delete") ? "delete" : "write");
    render_value(json_object_get(write, "key"), "-", true, to);
    if (json_get_text(write, "unit") != NULL) {
        buf_append_text(to, "  unit ");
        render_value(json_object_get(write, "unit"), "-", false, to);
    }
    if (json_get_text(write, "trace") != NULL)
        buf_printf(to, "  trace %s", text(write, "trace"));
    buf_printf(to, "  in %s  %s\n", text(write, "region"), text(write, "why"));
}

/* Doubtful writes are only counted, so that they do not hide the certain ones. */
void render_missing(const char *title, json_t *writes, struct buf *to)
{
    struct buf lines cleanup(buf_deinit) = {0};
    size_t count = 0;
    json_t *reasons cleanup(json_release) = json_object();
    json_each(write, writes) {
        if (json_get_flag(write, "doubtful"))
            continue;
        count_reason(reasons, write);
        if (++count <= WRITES_SHOWN_MAX)
            render_write(write, &lines);
    }
    buf_printf(to, "%s: %zu acknowledged write%s", title, count, plural(count));
    if (count < json_array_size(writes))
        buf_printf(to, " for certain, and %zu in doubt", json_array_size(writes) - count);
    buf_append_u8(to, '\n');
    buf_append_bytes(to, buf_view(&lines));
    if (count > WRITES_SHOWN_MAX)
        buf_printf(to, "  and %zu more, which `tidemark rpo --json` lists\n",
                   count - WRITES_SHOWN_MAX);
    json_each_member(reason, each, reasons)
        buf_printf(to, "%lld marked %s\n", json_integer_value(each), reason);
}
