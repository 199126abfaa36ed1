/* SPDX-License-Identifier: Apache-2.0 */
/* The input is the files of a campaign, with a form feed between two. A campaign that is accepted
 * is presented in every form, and no control character may reach the terminal. Each line is also
 * read as an entry of lost.ndjson. */

#include "chaos/run/campaign/present.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Takes the part before the separator. False: there was none, and the part is all the rest. */
static bool take_until(struct bytes *from, uint8_t separator, struct bytes *ret)
{
    const uint8_t *found = memchr(from->at, separator, from->len);
    struct bytes skipped;
    check(bytes_take(from, found != NULL ? (size_t)(found - from->at) : from->len, ret));
    return bytes_take(from, 1, &skipped);
}

static void add_file(struct campaign *campaign, struct bytes file)
{
    struct buf lost cleanup(buf_deinit) = {0};
    campaign_begin_file(campaign, "folder/share.ndjson");
    for (bool more = true; more && file.len > 0;) {
        struct bytes line;
        bool ended = take_until(&file, '\n', &line);
        buf_reset(&lost);
        if (present_lost_line(1, line, &lost)) {
            json_t *entry = json_loadb((const char *)lost.at, lost.len, JSON_ALLOW_NUL, NULL);
            check(json_integer_value(json_object_get(entry, "seed")) == 1);
            json_decref(entry);
        }
        more = campaign_add_line(campaign, line, ended);
    }
    campaign_end_file(campaign);
}

static void check_printable(const struct buf *text)
{
    for (size_t i = 0; i < text->len; i++)
        check(text->at[i] == '\n' || (text->at[i] >= ' ' && text->at[i] != 0x7f));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct campaign campaign cleanup(campaign_deinit) = {0};
    struct buf text cleanup(buf_deinit) = {0};
    for (struct bytes rest = bytes_make(data, size), file; rest.len > 0;) {
        take_until(&rest, '\f', &file);
        add_file(&campaign, file);
    }
    if (size == 0 || !campaign_conclude(&campaign)) {
        check_printable(&campaign.problems);
        return 0;
    }
    present_summary(&campaign, &text);
    check_printable(&text);
    present_junit(&campaign, &text);
    present_page(&campaign, &text);
    json_decref(present_json(&campaign));
    return 0;
}
