/* SPDX-License-Identifier: Apache-2.0 */
/* See users.h. The first mistake ends the reading. */

#include "region/api/users.h"

#include "conflict/base/alloc.h"
#include "conflict/base/calendar.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"
#include "region/api/policy/policy_json.h"
#include "region/api/policy/policy_notes.h"
#include "region/item/item.h"

struct users {
    struct access_key *keys; /* by id */
    uint32_t key_count, key_cap;
    struct policy_notes notes;
    struct arena memory;
};

struct users_reader {
    struct users *users;
    const char *file;
    struct buf place; /* "Users[2].AccessKeys[0]" */
    struct buf *error;
    json_t *shared_names;         /* of the file's Policies: the index of each in `shared` */
    const struct policy **shared; /* in the users' memory */
    json_t *taken;                /* its keys are the names and the ids so far, with their kind */
};

/* ---- Places and mistakes ---- */

/* `member` may be NULL. */
static bool refuse(struct users_reader *reader, const char *member, const char *reason)
{
    struct buf *place = &reader->place;
    if (member && *member) {
        buf_append_text(place, place->len > 0 ? "." : "");
        buf_append_bytes(place, utf8_prefix(bytes_text(member), 4 * USERS_NAME_BYTES_MAX));
    }
    buf_printf(reader->error, "%s: %.*s%s%s", reader->file, (int)place->len,
               place->len > 0 ? (const char *)place->at : "", place->len > 0 ? ": " : "", reason);
    return false;
}

static void enter(struct users_reader *reader, size_t parent_len, const char *list, size_t index)
{
    reader->place.len = parent_len;
    buf_printf(&reader->place, "%s%s[%zu]", parent_len > 0 ? "." : "", list, index);
}

static bool check_object(struct users_reader *reader, json_t *object, const char *const *known)
{
    const char *name;
    const json_t *member;
    if (!json_is_object(object))
        return refuse(reader, NULL, "Expected an object");
    json_object_foreach(object, name, member)
    {
        size_t i = 0;
        while (known[i] && strcmp(name, known[i]) != 0)
            i++;
        if (known[i])
            continue;
        /* The name is not repeated: a secret may stand in its place. */
        refuse(reader, NULL, "There is an unknown member; expected only");
        for (i = 0; known[i]; i++)
            buf_printf(reader->error, "%s %s", i > 0 ? "," : "", known[i]);
        return false;
    }
    return true;
}

static bool check_list(struct users_reader *reader, const json_t *object, const char *name)
{
    const json_t *list = json_member(object, name);
    return !list || json_is_array(list) || refuse(reader, name, "Expected a list");
}

/* A name or an id, which no other one of its kind may have. */
static bool read_name(struct users_reader *reader, const json_t *object, const char *member,
                      struct bytes *ret)
{
    const char *name = json_string_value(json_member(object, member));
    size_t len = name ? strlen(name) : 0;
    if (len == 0 || len > USERS_NAME_BYTES_MAX ||
        strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+.@_-") != len)
        return refuse(reader, member, "Expected 1 to 128 letters, digits or + . @ _ -");
    struct buf key cleanup(buf_deinit) = {0};
    buf_printf(&key, "%s %s", member, name);
    if (json_object_getn(reader->taken, (const char *)key.at, key.len))
        return refuse(reader, member, "An earlier entry has the same one");
    json_object_setn_new(reader->taken, (const char *)key.at, key.len, json_true());
    *ret = bytes_copy(&reader->users->memory, bytes_text(name));
    return true;
}

/* ---- Access keys ---- */

static bool read_key(struct users_reader *reader, json_t *json, const struct principal *principal)
{
    static const char *const known[] = {"AccessKeyId", "SecretAccessKey", "SessionToken",
                                        "Expiration", NULL};
    struct users *users = reader->users;
    struct access_key key = {.principal = principal};
    const json_t *secret = json_member(json, "SecretAccessKey");
    const json_t *token = json_member(json, "SessionToken");
    const json_t *expiration = json_member(json, "Expiration");
    if (!check_object(reader, json, known) || !read_name(reader, json, "AccessKeyId", &key.id))
        return false;
    if (json_string_length(secret) == 0 || json_string_length(secret) > USERS_SECRET_BYTES_MAX)
        return refuse(reader, "SecretAccessKey", "Expected a string of 1 to 256 bytes");
    if (token && json_string_length(token) == 0)
        return refuse(reader, "SessionToken", "Expected a string that is not empty");
    if (expiration && (!json_is_string(expiration) ||
                       !calendar_read(json_text(expiration), &key.expires_ms) || !key.expires_ms))
        return refuse(reader, "Expiration", "Expected a time such as 2026-01-31T12:00:00Z");
    key.secret = json_copy_text(&users->memory, secret);
    key.token = token ? json_copy_text(&users->memory, token) : BYTES_NONE;
    users->keys =
        arena_grow(&users->memory, users->keys, users->key_count, &users->key_cap, sizeof(key));
    users->keys[users->key_count++] = key;
    return true;
}

static int compare_keys(const void *a, const void *b)
{
    return bytes_compare(((const struct access_key *)a)->id, ((const struct access_key *)b)->id);
}

const struct access_key *users_find_key(const struct users *users, struct bytes id)
{
    const struct access_key wanted = {.id = id};
    return bsearch(&wanted, users->keys, users->key_count, sizeof(wanted), compare_keys);
}

/* ---- Tags, claims and policies ---- */

static bool read_pairs(struct users_reader *reader, const json_t *principal, const char *member,
                       const struct tag **ret, uint32_t *ret_count)
{
    struct arena *memory = &reader->users->memory;
    json_t *object = json_member(principal, member);
    const char *name;
    const json_t *value;
    if (object && !json_is_object(object))
        return refuse(reader, member, "Expected an object such as {\"key\": \"value\"}");
    if (json_object_size(object) > USERS_TAGS_MAX)
        return refuse(reader, member, "Expected an object with at most 256 members");
    struct tag *pairs = arena_array(memory, struct tag, json_object_size(object));
    *ret = pairs;
    json_object_foreach(object, name, value)
    {
        bool claim = strcmp(member, "Claims") == 0;
        if (!json_is_string(value) || (claim && !policy_key_is_claim(bytes_text(name)))) {
            buf_printf(&reader->place, ".%s", member);
            return refuse(reader, name,
                          json_is_string(value) ? "This condition key cannot be given as a claim"
                                                : "Expected a string");
        }
        pairs[(*ret_count)++] =
            (struct tag){bytes_copy(memory, bytes_text(name)), json_copy_text(memory, value)};
    }
    return true;
}

static const struct policy *read_policy(struct users_reader *reader, const json_t *json)
{
    struct bytes document;
    struct policy_problem problem;
    const struct policy *policy =
        policy_from_json(json, POLICY_OF_IDENTITY, &reader->users->memory, &document, &problem);
    if (!policy)
        refuse(reader, problem.place, problem.reason);
    else
        policy_notes_add(&reader->users->notes, json, buf_view(&reader->place),
                         &reader->users->memory);
    return policy;
}

/* A policy, or the name of one among the file's Policies. */
static const struct policy *find_policy(struct users_reader *reader, const json_t *json)
{
    if (!json_is_string(json))
        return read_policy(reader, json);
    const json_t *index = json_object_get(reader->shared_names, json_string_value(json));
    if (!index)
        refuse(reader, NULL,
               bytes_starts_with(json_text(json), bytes_literal("arn:"))
                   ? "AWS managed policies are not built in, and no policy is found by its ARN. "
                     "Copy the policy's JSON into the file"
                   : "The file's Policies have none of this name");
    return index ? reader->shared[json_integer_value(index)] : NULL;
}

static bool read_shared_policies(struct users_reader *reader, json_t *policies)
{
    const char *name;
    const json_t *json;
    json_int_t count = 0;
    if (policies && !json_is_object(policies))
        return refuse(reader, "Policies", "Expected an object with a policy for each name");
    reader->shared =
        arena_array(&reader->users->memory, const struct policy *, json_object_size(policies));
    json_object_foreach(policies, name, json)
    {
        buf_append_text(&reader->place, "Policies.");
        buf_append_bytes(&reader->place, utf8_prefix(bytes_text(name), USERS_NAME_BYTES_MAX));
        reader->shared[count] = read_policy(reader, json);
        if (!reader->shared[count])
            return false;
        json_object_set_new(reader->shared_names, name, json_integer(count++));
        buf_reset(&reader->place);
    }
    return true;
}

/* ---- Principals ---- */

static bool read_principal(struct users_reader *reader, json_t *json, bool is_role)
{
    const char *const known[] = {is_role ? "RoleName" : "UserName",
                                 "AccessKeys",
                                 "Tags",
                                 "Claims",
                                 "Policies",
                                 "Account",
                                 NULL};
    struct arena *memory = &reader->users->memory;
    struct principal *principal = arena_new(memory, struct principal);
    const json_t *keys = json_member(json, "AccessKeys"), *listed = json_member(json, "Policies");
    size_t place_len = reader->place.len;
    principal->is_role = is_role;
    if (!check_object(reader, json, known) ||
        !read_name(reader, json, known[0], &principal->name) ||
        !check_list(reader, json, "Policies") ||
        !read_pairs(reader, json, "Tags", &principal->tags, &principal->tag_count) ||
        !read_pairs(reader, json, "Claims", &principal->claims, &principal->claim_count))
        return false;
    principal->has_account = json_member(json, "Account") != NULL;
    if (principal->has_account &&
        !account_read(json_text(json_member(json, "Account")), &principal->account))
        return refuse(reader, "Account", "Expected a text of twelve digits");
    if (json_array_size(keys) == 0)
        return refuse(reader, "AccessKeys", "Expected a list with at least one access key");
    for (size_t i = 0; i < json_array_size(keys); i++) {
        enter(reader, place_len, "AccessKeys", i);
        if (!read_key(reader, json_array_get(keys, i), principal))
            return false;
    }
    const struct policy **policies =
        arena_array(memory, const struct policy *, json_array_size(listed));
    principal->policies = policies;
    for (size_t i = 0; i < json_array_size(listed); i++) {
        enter(reader, place_len, "Policies", i);
        policies[principal->policy_count++] = find_policy(reader, json_array_get(listed, i));
        if (!policies[i])
            return false;
    }
    return true;
}

static bool read_file(struct users_reader *reader, json_t *json)
{
    static const char *const known[] = {"Users", "Roles", "Policies", NULL};
    if (json_member(json, "Statement"))
        return refuse(reader, "Statement",
                      "This file is a policy, but a file of users is expected. Put the policy "
                      "into the Policies of an entry in Users or Roles");
    if (!check_object(reader, json, known) || !check_list(reader, json, "Users") ||
        !check_list(reader, json, "Roles") ||
        !read_shared_policies(reader, json_member(json, "Policies")))
        return false;
    for (int is_role = 0; is_role < 2; is_role++) {
        const json_t *list = json_member(json, known[is_role]);
        for (size_t i = 0; i < json_array_size(list); i++) {
            enter(reader, 0, known[is_role], i);
            if (!read_principal(reader, json_array_get(list, i), is_role))
                return false;
        }
    }
    return reader->users->key_count > 0 ||
           refuse(reader, NULL, "Expected at least one entry in Users or Roles");
}

/* jansson's own message repeats the text around the mistake, which may be a secret. */
static json_t *parse(const char *file, struct bytes text, struct buf *error)
{
    json_error_t found;
    if (text.len > USERS_FILE_BYTES_MAX) {
        buf_printf(error, "%s: The file has more than %d bytes", file, USERS_FILE_BYTES_MAX);
        return NULL;
    }
    if (!json_is_within_bounds(text)) {
        buf_printf(error,
                   "%s: The file has too many values or levels (about 330,000 members, 512 levels)",
                   file);
        return NULL;
    }
    json_t *json = json_loadb(text.len > 0 ? (const char *)text.at : "", text.len,
                              JSON_REJECT_DUPLICATES, &found);
    if (!json)
        buf_printf(error, "%s:%d:%d: %s", file, found.line, found.column,
                   json_error_code(&found) == json_error_duplicate_key
                       ? "An object has this member twice"
                       : "This is not valid JSON");
    return json;
}

static bool names_account(const json_t *principals)
{
    for (size_t i = 0; i < json_array_size(principals); i++)
        if (json_member(json_array_get(principals, i), "Account"))
            return true;
    return false;
}

struct users *users_read(const char *file, struct bytes text, const struct accounts *accounts,
                         struct buf *error)
{
    json_t *json cleanup(json_release) = parse(file, text, error);
    if (!json)
        return NULL;
    struct users *users = xcalloc(1, sizeof(*users));
    users->notes.accounts = accounts;
    users->notes.has_guests =
        names_account(json_member(json, "Users")) || names_account(json_member(json, "Roles"));
    struct users_reader reader = {.users = users,
                                  .file = file,
                                  .error = error,
                                  .shared_names = json_object(),
                                  .taken = json_object()};
    bool good = read_file(&reader, json);
    buf_deinit(&reader.place);
    json_decref(reader.shared_names);
    json_decref(reader.taken);
    if (!good)
        return users_free(users);
    qsort(users->keys, users->key_count, sizeof(*users->keys), compare_keys);
    return users;
}

bool users_have_guests(const struct users *users)
{
    return users->notes.has_guests;
}

const struct policy_notes *users_notes(const struct users *users)
{
    return &users->notes;
}

struct users *users_free(struct users *users)
{
    if (users)
        arena_deinit(&users->memory);
    free(users);
    return NULL;
}
