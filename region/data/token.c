/* SPDX-License-Identifier: Apache-2.0 */
/* Tokens lie in windows of the Region's clock, so that old ones are a range that can be deleted. A
 * token counts for 10 minutes after its transaction, by the wall clock. Windows go by the hybrid
 * clock, which never goes back, but may be ahead of the wall clock: after a restart, or because a
 * peer's is. So a window lasts twice as long as a token, and the newest two windows hold all tokens
 * that count.
 *
 *      value    format u8 = 1 | finished, wall ms | request digest 16 | count | half units ... */

#include "region/data/token.h"

#include "region/state/fetch.h"

enum {
    TOKEN_ROW_FORMAT = 1,
    WINDOW_MS = 2 * TOKEN_LIFE_MS,
    TRIM_ROWS_MAX = 256,
    TRIM_BYTES_MAX = 1024 * 1024
};

static read_rows take_token, take_old;

static uint32_t window_now(const struct region *region)
{
    uint64_t now_ms = hlc_ms(region->hlc.last);
    if (region->wall_ms > now_ms)
        now_ms = region->wall_ms;
    uint64_t window = now_ms / WINDOW_MS;
    return window < UINT32_MAX ? (uint32_t)window : UINT32_MAX;
}

/* ---- Rows ---- */

void token_encode(const struct token *token, struct buf *to)
{
    buf_append_u8(to, TOKEN_ROW_FORMAT);
    buf_append_varint(to, token->finished_wall_ms);
    buf_append(to, token->request, sizeof(token->request));
    buf_append_varint(to, token->group_count);
    for (uint32_t i = 0; i < token->group_count; i++)
        buf_append_varint(to, token->half_units[i]);
}

bool token_decode(struct bytes from, struct token *ret)
{
    struct token token = *ret; /* with its digest */
    struct bytes request;
    uint8_t format;
    uint64_t count;
    if (!bytes_take_u8(&from, &format) || format != TOKEN_ROW_FORMAT ||
        !bytes_take_varint(&from, &token.finished_wall_ms) ||
        !bytes_take(&from, sizeof(token.request), &request) || !bytes_take_varint(&from, &count) ||
        count > TOKEN_GROUPS_MAX)
        return false;
    memcpy(token.request, request.at, request.len);
    token.group_count = (uint32_t)count;
    for (uint32_t i = 0; i < token.group_count; i++) {
        if (!bytes_take_varint(&from, &token.half_units[i]))
            return false;
    }
    if (from.len > 0)
        return false;
    *ret = token;
    return true;
}

/* ---- Looking for one ---- */

static void take_token(struct region *region, const struct read *read,
                       const struct region_input *in)
{
    struct token_search *search = read->owner;
    struct token token = search->token;
    check(search->missing > 0);
    search->missing--;
    if (in->outcome != STORE_OK)
        search->outcome = in->outcome;
    else if (in->rows->count > 0 && !token_decode(in->rows->at[0].value, &token))
        search->outcome = STORE_CORRUPT;
    else if (in->rows->count > 0 && region->wall_ms <= token.finished_wall_ms + TOKEN_LIFE_MS) {
        search->found = true;
        search->token = token;
    }
    if (search->missing == 0)
        search->done(region, search);
}

void token_find(struct region *region, struct token_search *search)
{
    uint32_t window = window_now(region);
    search->found = false;
    search->outcome = STORE_OK;
    search->missing = window > 0 ? 2 : 1;
    for (uint32_t i = 0, count = search->missing; i < count; i++) {
        uint64_t id;
        read_new(region, take_token, search, NULL, &id);
        read_emit_key(region, id,
                      keyspace_token(&region->key_scratch, window - i, search->token.digest));
    }
}

/* ---- Removing old ones ---- */

/* The store steps over deleted rows until it has cleared them away, so the next look begins behind
 * those that went last. */
static void set_begin(struct region *region, struct bytes key)
{
    buf_reset(&region->tokens.begin);
    buf_append_bytes(&region->tokens.begin, key);
}

/* Removes some of what lies before this window. */
static void trim(struct region *region, uint32_t window)
{
    static const uint8_t lowest[TOKEN_DIGEST_LEN] = {0};
    if (region->tokens.trimming || window <= region->tokens.first_window)
        return;
    region->tokens.trimming = true;
    region->tokens.trim_to = window;
    struct bytes begin = region->tokens.begin.len > 0
                             ? buf_view(&region->tokens.begin)
                             : keyspace_token(&region->key_scratch, 0, lowest);
    uint64_t id;
    read_new(region, take_old, NULL, NULL, &id);
    read_emit_range(region, id, begin, keyspace_token(&region->end_scratch, window, lowest), false,
                    TRIM_ROWS_MAX, TRIM_BYTES_MAX);
}

static void take_trimmed(struct region *region, const struct batch *batch, bool durable)
{
    (void)batch;
    region->tokens.trimming = false;
    if (durable)
        trim(region, region->tokens.trim_to);
    else
        set_begin(region, BYTES_NONE); /* the next token that is put begins it again */
}

static void take_old(struct region *region, const struct read *read, const struct region_input *in)
{
    (void)read;
    uint32_t count = in->outcome == STORE_OK ? in->rows->count : 0;
    if (count == 0) {
        region->tokens.trimming = false;
        if (in->outcome == STORE_OK)
            region->tokens.first_window = region->tokens.trim_to;
        return;
    }
    struct batch *batch = batch_begin(region, NULL, take_trimmed, NULL);
    for (uint32_t i = 0; i < count; i++)
        store_batch_delete(&batch->bytes, in->rows->at[i].key);
    set_begin(region, in->rows->at[count - 1].key);
    batch_emit(region, batch);
}

void token_put(struct region *region, struct batch *batch, struct token *token)
{
    uint32_t window = window_now(region);
    struct buf *value = &region->log_scratch;
    token->finished_wall_ms = region->wall_ms;
    buf_reset(value);
    token_encode(token, value);
    store_batch_put(&batch->bytes, keyspace_token(&region->key_scratch, window, token->digest),
                    buf_view(value));
    if (window > 0)
        trim(region, window - 1);
}
