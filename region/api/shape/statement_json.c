/* SPDX-License-Identifier: Apache-2.0 */

#include "region/api/shape/statement_json.h"

#include "conflict/base/alloc.h"
#include "conflict/base/hash.h"
#include "conflict/base/hex.h"
#include "region/api/json/json.h"
#include "region/api/json/value_json.h"

enum { TOKEN_FORMAT = 1, CHECKSUM_LEN = 8 };

/* Each value is hashed with the digest so far as its seed. */
static void make_digest(struct bytes text, const struct value *parameters, uint32_t count,
                        uint8_t to[STATEMENT_DIGEST_LEN])
{
    XXH128_hash_t hash = XXH3_128bits(text.at, text.len);
    for (uint32_t i = 0; i < count; i++)
        hash = XXH3_128bits_withSeed(parameters[i].whole.at, parameters[i].whole.len,
                                     hash.low64 ^ hash.high64);
    be64_encode(to, hash.high64);
    be64_encode(to + sizeof(hash.high64), hash.low64);
}

const char *statement_from_json(struct arena *arena, const json_t *json, struct op_statement *ret)
{
    const json_t *list = json_member(json, "Parameters");
    const json_t *member = json_member(json, "Statement");
    uint32_t count = (uint32_t)json_array_size(list);
    struct value *parameters = arena_array(arena, struct value, count);
    for (uint32_t i = 0; i < count; i++) {
        const char *problem = value_from_json(arena, json_array_get(list, i), &parameters[i]);
        if (problem)
            return problem;
    }
    struct bytes text = member ? json_copy_text(arena, member) : BYTES_NONE;
    struct partiql_statement *tree = arena_new(arena, struct partiql_statement);
    const char *problem = partiql_parse(arena, text, parameters, count, tree);
    if (problem)
        return problem;
    ret->tree = tree;
    make_digest(text, parameters, count, ret->digest);
    return NULL;
}

void statement_token_write(const uint8_t digest[STATEMENT_DIGEST_LEN],
                           struct statement_position position, struct buf *to)
{
    struct buf token cleanup(buf_deinit) = {0};
    buf_append_u8(&token, TOKEN_FORMAT);
    buf_append(&token, digest, STATEMENT_DIGEST_LEN);
    buf_append_varint(&token, position.read);
    buf_append_bytes(&token, position.key);
    buf_append_be64(&token, XXH3_64bits(token.at, token.len));
    hex_encode(buf_view(&token), to);
}

const char *statement_token_read(struct arena *arena, struct bytes text,
                                 const uint8_t digest[STATEMENT_DIGEST_LEN],
                                 struct statement_position *ret)
{
    size_t len = text.len / 2;
    if (text.len > STATEMENT_TOKEN_MAX || len <= CHECKSUM_LEN)
        return statement_invalid_token;
    uint8_t *token = arena_alloc(arena, len);
    struct bytes rest = bytes_make(token, len - CHECKSUM_LEN), its_digest;
    uint8_t format;
    uint64_t read;
    if (!hex_decode(text, token) || be64_decode(token + rest.len) != XXH3_64bits(token, rest.len) ||
        !bytes_take_u8(&rest, &format) || format != TOKEN_FORMAT ||
        !bytes_take(&rest, STATEMENT_DIGEST_LEN, &its_digest) || !bytes_take_varint(&rest, &read) ||
        read >= PARTIQL_READS_MAX || (rest.len > 0 && !item_check(rest)))
        return statement_invalid_token;
    if (memcmp(its_digest.at, digest, STATEMENT_DIGEST_LEN) != 0)
        return "NextToken does not match request";
    *ret = (struct statement_position){(uint32_t)read, rest};
    return NULL;
}
