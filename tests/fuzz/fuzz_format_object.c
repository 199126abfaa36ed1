/* SPDX-License-Identifier: Apache-2.0 */
/* An S3 object, in any compression and encoding, read as each format. The records do not depend on
 * how the text is cut into parts. An item of Ion is the same after it has been written and read. */

#include "conflict/base/check.h"
#include "region/api/request/parse.h"
#include "region/format/ion.h"
#include "tests/lib/object_text.h"

enum { TEXT_BYTES_MAX = 1 << 17 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Empty: the first record is no item. */
static struct bytes first_ion_item(struct bytes text, struct arena *arena)
{
    struct buf json cleanup(buf_deinit) = {0};
    struct ion_record record;
    struct ion_symbols symbols cleanup(ion_symbols_deinit) = {0};
    if (ion_read_record(&symbols, text, true, &json, &record) != ION_RECORD || json.len == 0)
        return BYTES_NONE;
    return s3_record_parse(buf_view(&json), true, arena)->keys->attributes;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf text cleanup(buf_deinit) = {0}, ion cleanup(buf_deinit) = {0};
    object_decode(bytes_make(data, size), TEXT_ANY, TEXT_BYTES_MAX, &text);
    for (enum object_format format = OBJECT_DYNAMODB_JSON; format <= OBJECT_CSV; format++) {
        struct buf whole cleanup(buf_deinit) = {0}, cut cleanup(buf_deinit) = {0};
        object_transcribe(format, buf_view(&text), SIZE_MAX, &whole);
        object_transcribe(format, buf_view(&text), 1 + size % 7, &cut);
        check(bytes_equal(buf_view(&whole), buf_view(&cut)));
    }
    struct arena arena cleanup(arena_deinit);
    arena_init(&arena);
    s3_record_parse(buf_view(&text), true, &arena);
    struct bytes item = first_ion_item(buf_view(&text), &arena);
    if (item.len == 0)
        return 0;
    buf_append_text(&ion, "{Item:");
    ion_write_item(&ion, item);
    buf_append_u8(&ion, '}');
    check(bytes_equal(item, first_ion_item(buf_view(&ion), &arena)));
    return 0;
}
