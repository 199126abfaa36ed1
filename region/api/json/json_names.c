/* SPDX-License-Identifier: Apache-2.0 */
/* In a name, U+0000 becomes U+0001 U+0002, and U+0001 becomes U+0001 twice. JSON has both only as
 * escapes, so nothing else in the text can be one of them. */

#include "region/api/json/json_names.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { ESCAPE_LEN = 6 }; /* \u0000 */

/* The length of the escape that begins here; 1 if none does. */
static size_t escape_len(struct bytes name, size_t at)
{
    if (name.at[at] != '\\' || at + 1 == name.len)
        return 1;
    return name.at[at + 1] == 'u' && at + ESCAPE_LEN <= name.len ? ESCAPE_LEN : 2;
}

static bool is_odd(struct bytes name, size_t at, size_t len)
{
    return len == ESCAPE_LEN && memcmp(name.at + at, "\\u000", ESCAPE_LEN - 1) == 0 &&
           (name.at[at + ESCAPE_LEN - 1] == '0' || name.at[at + ESCAPE_LEN - 1] == '1');
}

bool json_name_is_odd(struct bytes name)
{
    for (size_t at = 0, len; at < name.len; at += len) {
        len = escape_len(name, at);
        if (is_odd(name, at, len))
            return true;
    }
    return false;
}

void json_name_disguise(struct bytes name, struct buf *to)
{
    for (size_t at = 0, len; at < name.len; at += len) {
        len = escape_len(name, at);
        if (is_odd(name, at, len))
            buf_append_text(to, name.at[at + ESCAPE_LEN - 1] == '0' ? "\\u0001\\u0002"
                                                                    : "\\u0001\\u0001");
        else
            buf_append(to, name.at + at, len);
    }
}

static void restore_name(struct bytes name, struct buf *to)
{
    buf_reset(to);
    buf_reserve(to, name.len + 1); /* an empty name is one, too */
    for (size_t at = 0; at < name.len; at++) {
        bool odd = name.at[at] == 1;
        at += odd;
        check(at < name.len);
        buf_append_u8(to, odd && name.at[at] == 2 ? 0 : name.at[at]);
    }
}

/* Its members leave it and come back under their own names, in their order. */
static void restore_object(json_t *object)
{
    size_t count = json_object_size(object), at = 0;
    json_t *members = json_array();
    struct buf names cleanup(buf_deinit), name cleanup(buf_deinit);
    buf_init(&names);
    buf_init(&name);
    check(members != NULL);
    const char *key;
    size_t len;
    json_t *value;
    json_object_keylen_foreach(object, key, len, value)
    {
        buf_append_prefixed(&names, bytes_make(key, len));
        check(json_array_append(members, value) == 0);
    }
    json_object_clear(object);
    struct bytes rest = buf_view(&names), disguised;
    while (at < count && bytes_take_prefixed(&rest, &disguised)) {
        restore_name(disguised, &name);
        int set = json_object_setn_new_nocheck(object, (const char *)name.at, name.len,
                                               json_incref(json_array_get(members, at++)));
        check(set == 0);
    }
    json_decref(members);
}

void json_names_restore(json_t *tree)
{
    bool odd = false;
    if (json_is_array(tree)) {
        size_t i;
        json_t *element;
        json_array_foreach(tree, i, element) json_names_restore(element);
        return;
    }
    const char *key;
    size_t len;
    json_t *value;
    json_object_keylen_foreach(tree, key, len, value)
    {
        odd = odd || memchr(key, 1, len);
        json_names_restore(value);
    }
    if (odd)
        restore_object(tree);
}
