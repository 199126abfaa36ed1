/* SPDX-License-Identifier: Apache-2.0 */
/* See authenticate.h. No message repeats a token, a secret key or the expected signature. */

#include "region/api/authenticate.h"

#include <openssl/hmac.h>
#include <openssl/sha.h>

#include "conflict/base/alloc.h"
#include "conflict/base/calendar.h"
#include "conflict/base/check.h"
#include "conflict/base/hex.h"
#include "region/api/users.h"
#include "region/item/number.h"
#include "region/op/authorize.h"

#define ALGORITHM "AWS4-HMAC-SHA256"

enum { SKEW_MINUTES = 15, EXPIRES_S_MAX = 7 * 24 * 3600, BASIC_DATE_LEN = 16 };

/* ---- The form ---- */

static bool is_signed(struct bytes signed_headers, const char *header)
{
    for (struct bytes name, last = BYTES_NONE;
         sigv4_take_until(&signed_headers, ';', &name) && bytes_compare(last, name) < 0;
         last = name) {
        if (bytes_is(name, header))
            return true;
    }
    return false;
}

/* Without the target in the signature, a signed GetItem could be sent again as a DeleteItem. */
static bool check_form(struct op *op, const struct api_request *request,
                       const struct sigv4 *signature)
{
    struct bytes names = sigv4_unescape(op->arena, signature->signed_headers);
    if (!bytes_is(signature->algorithm, ALGORITHM))
        return op_fail(op, API_INCOMPLETE_SIGNATURE,
                       "Unsupported AWS 'algorithm': only '" ALGORITHM "' is supported.");
    if (!is_signed(names, "host") && !is_signed(names, ":authority"))
        return op_fail(op, API_INCOMPLETE_SIGNATURE,
                       "'Host' or ':authority' must be a 'SignedHeader' in the AWS Authorization.");
    if (request->target.len > 0 && !is_signed(names, "x-amz-target"))
        return op_fail(op, API_INCOMPLETE_SIGNATURE,
                       "'X-Amz-Target' must be a 'SignedHeader' in the AWS Authorization.");
    return true;
}

/* ---- The time ---- */

static bool refuse_time(struct op *op, uint64_t signed_ms, uint64_t now_ms, uint64_t allowed_s)
{
    struct buf text cleanup(buf_deinit) = {0};
    bool early = signed_ms > now_ms, in_minutes = allowed_s % 60 == 0;
    buf_append_text(&text, early ? "Signature not yet current: " : "Signature expired: ");
    calendar_write_basic(&text, signed_ms);
    buf_append_text(&text, early ? " is still later than " : " is now earlier than ");
    calendar_write_basic(&text, early ? now_ms + allowed_s * 1000 : now_ms - allowed_s * 1000);
    buf_append_text(&text, " (");
    calendar_write_basic(&text, now_ms);
    return op_fail(op, API_INVALID_SIGNATURE, "%.*s %c %u %s.)", (int)text.len,
                   (const char *)text.at, early ? '+' : '-',
                   (unsigned)(in_minutes ? allowed_s / 60 : allowed_s), in_minutes ? "min" : "sec");
}

static bool check_time(struct op *op, struct bytes date, struct bytes expires, uint64_t now_ms)
{
    const uint64_t skew_s = (uint64_t)SKEW_MINUTES * 60;
    uint64_t signed_ms, lifetime_s = skew_s;
    struct number number;
    if (date.len != BASIC_DATE_LEN || date.at[8] != 'T' || !calendar_read(date, &signed_ms))
        return op_fail(op, API_INCOMPLETE_SIGNATURE, "Date must be in ISO-8601 'basic format'.");
    if (expires.len > 0 && (number_parse(expires, &number) != NUMBER_OK ||
                            !number_to_u64(&number, &lifetime_s) || lifetime_s > EXPIRES_S_MAX))
        return op_fail(op, API_INCOMPLETE_SIGNATURE,
                       "X-Amz-Expires must be a number of seconds from 0 to %d.", EXPIRES_S_MAX);
    if (signed_ms > now_ms + skew_s * 1000)
        return refuse_time(op, signed_ms, now_ms, skew_s);
    return signed_ms + lifetime_s * 1000 >= now_ms ||
           refuse_time(op, signed_ms, now_ms, lifetime_s);
}

/* ---- The secrets ---- */

/* Takes the same time wherever the two differ, and whether or not their lengths do. */
static bool secrets_equal(struct bytes a, struct bytes b)
{
    uint8_t left[PROOF_DIGEST_LEN], right[PROOF_DIGEST_LEN];
    return CRYPTO_memcmp(SHA256(a.at, a.len, left), SHA256(b.at, b.len, right), sizeof(left)) == 0;
}

static struct bytes sign(struct bytes key, struct bytes text, uint8_t to[PROOF_DIGEST_LEN])
{
    uint8_t digest[PROOF_DIGEST_LEN];
    check(HMAC(EVP_sha256(), key.at, (int)key.len, text.at, text.len, digest, NULL) != NULL);
    return bytes_make(memcpy(to, digest, sizeof(digest)), sizeof(digest));
}

static bool signature_matches(const struct access_key *key, const struct sigv4 *signature,
                              struct bytes date, const struct client_proof *proof)
{
    const struct bytes scope[] = {signature->scope_date, signature->region, signature->service,
                                  signature->terminator};
    uint8_t secret[4 + USERS_SECRET_BYTES_MAX] = "AWS4", derived[PROOF_DIGEST_LEN];
    uint8_t given[PROOF_DIGEST_LEN];
    if (signature->signature.len != 2 * sizeof(given) || !hex_decode(signature->signature, given))
        return false;
    struct buf text cleanup(buf_deinit) = {0};
    memcpy(secret + 4, key->secret.at, key->secret.len);
    struct bytes signing_key = bytes_make(secret, 4 + key->secret.len);
    buf_append_text(&text, ALGORITHM "\n");
    buf_append_bytes(&text, date);
    for (size_t i = 0; i < array_len(scope); i++) {
        signing_key = sign(signing_key, scope[i], derived);
        buf_append_u8(&text, i == 0 ? '\n' : '/');
        buf_append_bytes(&text, scope[i]);
    }
    buf_append_u8(&text, '\n');
    hex_encode(bytes_make(proof->digest, PROOF_DIGEST_LEN), &text);
    return CRYPTO_memcmp(sign(signing_key, buf_view(&text), derived).at, given, sizeof(given)) == 0;
}

bool authenticate(struct op *op, const struct api_request *request, const struct sigv4 *signature)
{
    const struct api_client *client = request->client;
    struct bytes date = request->amz_date.len > 0 ? request->amz_date : signature->date;
    struct bytes token = request->amz_security_token.len > 0
                             ? request->amz_security_token
                             : sigv4_unescape(op->arena, signature->token);
    if (!check_form(op, request, signature) ||
        !check_time(op, date, signature->expires, client->machine_ms))
        return false;
    const struct access_key *key =
        users_find_key(client->users, sigv4_unescape(op->arena, signature->key));
    if (!key || !secrets_equal(key->token, token))
        return op_fail(op, API_UNRECOGNIZED_CLIENT, API_INVALID_TOKEN);
    if (!signature_matches(key, signature, date, &client->proof))
        return op_fail(op, API_INVALID_SIGNATURE,
                       "The request signature we calculated does not match the signature you "
                       "provided. Check your AWS Secret Access Key and signing method. Consult the "
                       "service documentation for details.");
    if (key->expires_ms != 0 && client->machine_ms >= key->expires_ms)
        return op_fail(op, API_EXPIRED_TOKEN,
                       "The security token included in the request is expired");
    op->caller = arena_new(op->arena, struct op_caller);
    *op->caller = (struct op_caller){.principal = key->principal,
                                     .has_guests = users_have_guests(client->users),
                                     .session = key->id,
                                     .address = bytes_copy(op->arena, client->proof.address),
                                     .user_agent = bytes_copy(op->arena, client->user_agent),
                                     .secure = client->proof.secure};
    return true;
}
