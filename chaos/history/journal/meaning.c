/* SPDX-License-Identifier: Apache-2.0 */
/* Parts whose order counts are hashed in a chain. The hashes of the others are added. */

#include "chaos/history/journal/meaning.h"

#include <ctype.h>
#include <strings.h>

#include <uthash.h>

#include "chaos/base/text/json_get.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"
#include "region/api/json/json.h"
#include "region/item/number.h"

static uint64_t hash_text(struct bytes text)
{
    return XXH3_64bits(text.at, text.len);
}

static uint64_t chain(uint64_t before, uint64_t next)
{
    return XXH3_64bits_withSeed(&next, sizeof(next), before);
}

/* `name` is that of the member which holds it. */
static uint64_t hash_data(const char *name, json_t *data)
{
    bool is_set = strcmp(name, "SS") == 0 || strcmp(name, "NS") == 0 || strcmp(name, "BS") == 0;
    struct number number;
    uint8_t encoded[NUMBER_ENCODED_MAX];
    if (json_is_string(data) && (strcmp(name, "N") == 0 || strcmp(name, "NS") == 0) &&
        number_parse(json_text(data), &number) == NUMBER_OK)
        return hash_text(bytes_make(encoded, number_encode(&number, encoded)));
    uint64_t hash = json_is_string(data) ? hash_text(json_text(data)) : json_typeof(data);
    json_each(element, data)
        hash = is_set ? hash + hash_data(name, element) : chain(hash, hash_data("", element));
    json_each_member(key, member, data)
        hash += chain(hash_text(bytes_text(key)), hash_data(key, member));
    return hash;
}

/* ---- Expressions ---- */

static bool is_in_word(uint8_t letter)
{
    return isalnum(letter) || letter == '_' || letter == '#' || letter == ':';
}

/* Its place in the list, from 1; or 0. The first CLAUSES begin a clause of an update. */
enum { CLAUSES = 4 };
static uint64_t find_keyword(struct bytes word)
{
    static const char *const words[] = {"SET", "ADD", "DELETE",  "REMOVE", "AND",
                                        "OR",  "NOT", "BETWEEN", "IN"};
    for (size_t i = 0; i < array_len(words); i++)
        if (strlen(words[i]) == word.len &&
            strncasecmp(words[i], (const char *)word.at, word.len) == 0)
            return i + 1;
    return 0;
}

/* `values` has the hash of what each placeholder stands for. */
static uint64_t hash_expression(const json_t *values, struct bytes text)
{
    uint64_t sum = 0, action = 0, clause = 0;
    int64_t depth = 0;
    for (size_t at = 0, end; at < text.len; at = end) {
        uint8_t first = text.at[at];
        for (end = at + 1; end < text.len && is_in_word(first) && is_in_word(text.at[end]);)
            end++;
        struct bytes word = bytes_make(text.at + at, end - at);
        uint64_t keyword = find_keyword(word);
        const json_t *stands_for = json_object_getn(values, (const char *)word.at, word.len);
        depth += (first == '(') - (first == ')');
        if ((keyword != 0 && keyword <= CLAUSES) || (first == ',' && depth == 0)) {
            sum += action != 0 ? chain(clause, action) : 0;
            clause = keyword != 0 ? keyword : clause;
            action = 0;
        } else if (!isspace(first) && first != '(' && first != ')') {
            action = chain(action, stands_for != NULL ? (uint64_t)json_integer_value(stands_for)
                                   : keyword != 0     ? keyword
                                                      : hash_text(word));
        }
    }
    return sum + chain(clause, action);
}

/* ---- Requests ---- */

/* Of a request, or of an element of TransactItems. */
static uint64_t hash_part(json_t *part)
{
    json_t *values cleanup(json_release) = json_object();
    json_each_member(name, text, json_object_get(part, "ExpressionAttributeNames"))
        json_object_set_new(values, name, json_integer((json_int_t)hash_text(json_text(text))));
    json_each_member(name, value, json_object_get(part, "ExpressionAttributeValues"))
        json_object_set_new(values, name, json_integer((json_int_t)hash_data("", value)));
    uint64_t sum = 0;
    json_each_member(key, member, part) {
        struct bytes name = bytes_text(key);
        uint64_t hash = 0;
        if (bytes_starts_with(name, bytes_literal("ExpressionAttribute")) ||
            bytes_starts_with(name, bytes_literal("Return")) ||
            bytes_is(name, "ClientRequestToken") || json_is_null(member))
            continue;
        if (bytes_is(name, "UpdateExpression") || bytes_is(name, "ConditionExpression"))
            hash = hash_expression(values, json_text(member));
        else if (!bytes_is(name, "TransactItems"))
            hash = hash_data("", member);
        else
            json_each(element, member)
                json_each_member(action, inner, element)
                    hash = chain(chain(hash, hash_text(bytes_text(action))), hash_part(inner));
        sum += chain(hash_text(name), hash);
    }
    return sum;
}

/* 0: the body has no meaning. */
static uint64_t hash_body(struct bytes body)
{
    json_t *request cleanup(json_release) = json_read(NULL, body);
    return json_is_object(request) ? hash_part(request) | 1 : 0;
}

/* ---- Digests ---- */

struct failed_write {
    uint64_t meaning;
    uint32_t digest;
    UT_hash_handle hh;
};

static struct failed_write *find_failed(const struct meanings *meanings, uint64_t meaning)
{
    struct failed_write *failed;
    HASH_FIND(hh, meanings->failed, &meaning, sizeof(meaning), failed);
    return failed;
}

void meanings_note_failure(struct meanings *meanings, struct bytes body, uint32_t digest)
{
    uint64_t meaning = meanings->in_use ? 0 : hash_body(body);
    if (meaning == 0)
        return;
    struct failed_write *failed = find_failed(meanings, meaning);
    if (failed == NULL && HASH_COUNT(meanings->failed) < MEANINGS_FAILED_MAX) {
        failed = arena_alloc(&meanings->arena, sizeof(*failed));
        *failed = (struct failed_write){.meaning = meaning, .digest = digest};
        HASH_ADD(hh, meanings->failed, meaning, sizeof(meaning), failed);
    }
    meanings->in_use = failed == NULL || failed->digest != digest;
}

uint32_t meanings_choose_digest(const struct meanings *meanings, struct bytes body, uint32_t digest)
{
    uint64_t meaning = meanings->in_use ? hash_body(body) : 0;
    if (meaning == 0)
        return digest;
    const struct failed_write *failed = find_failed(meanings, meaning);
    return failed != NULL ? failed->digest : (uint32_t)meaning;
}

void meanings_deinit(struct meanings *meanings)
{
    HASH_CLEAR(hh, meanings->failed);
    arena_deinit(&meanings->arena);
}
