/* SPDX-License-Identifier: Apache-2.0 */
/* `tidemark api` checks a fault, also against the Region's tables, and then sends it. */

#include "chaos/base/text/json_get.h"
#include "chaos/cli/command_table.h"
#include "chaos/live/config/api_target.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

enum { SCHEMAS_MS_MAX = 2000 };

/* Text that is not UTF-8 becomes null, which api_fault_read refuses. */
static json_t *word_json(const char *word, size_t len)
{
    json_t *text = json_stringn(word, len);
    return text != NULL ? text : json_null();
}

static json_t *percent_json(const char *word)
{
    size_t len = strlen(word);
    json_t *number =
        json_loadb(word, len - (len > 0 && word[len - 1] == '%'), JSON_DECODE_ANY, NULL);
    return number != NULL ? number : word_json(word, len);
}

static json_t *api_body(const struct invocation *invocation)
{
    json_t *body = json_object();
    const char *const texts[][2] = {{"error", invocation->error},
                                    {"table", invocation->table},
                                    {"reason", invocation->reason},
                                    {"index", invocation->index},
                                    {"key", invocation->key}};
    for (size_t i = 0; i < array_len(texts); i++)
        if (texts[i][1] != NULL)
            json_object_set_new(body, texts[i][0], word_json(texts[i][1], strlen(texts[i][1])));
    if (invocation->percent != NULL)
        json_object_set_new(body, "percent", percent_json(invocation->percent));
    if (invocation->operations == NULL)
        return body;
    json_t *names = json_array();
    for (const char *at = invocation->operations; *at != 0; at += strspn(at, ", ")) {
        size_t len = strcspn(at, ", ");
        json_array_append_new(names, word_json(at, len));
        at += len;
    }
    json_object_set_new(body, "operations", names);
    return body;
}

/* Fills `note` if the fault names what the Region does not have. False: it is to be refused. */
static bool check_target(const struct invocation *invocation, const struct api_fault *fault,
                         struct buf *note)
{
    if (fault->table[0] == 0 && !throttle_aim_is_of_index(&fault->aim))
        return true;
    const struct command_request quiet = {
        .control = invocation->request.control, .timeout_ms = SCHEMAS_MS_MAX, .quiet = true};
    json_t *schemas cleanup(json_release) = command_fetch(&quiet, "GET", "/v1/schemas", "");
    return api_target_find(fault, json_get_text(invocation->values, "R"), schemas, note) !=
           API_TARGET_UNFIT;
}

int api_command(struct invocation *invocation)
{
    enum api_fault_verb verb;
    struct api_fault fault;
    struct buf why cleanup(buf_deinit) = {0}, text cleanup(buf_deinit) = {0};
    json_t *body cleanup(json_release) = api_body(invocation);
    check(api_fault_find_verb(invocation->words.at[1], &verb));
    if (!api_fault_read(verb, body, &why, &fault) ||
        (verb != API_FAULT_HEAL && !check_target(invocation, &fault, &why)))
        return terminal_refuse(buf_text(&why));
    json_append(body, &text);
    int code = command_send(invocation, buf_text(&text), NULL);
    if (code == EXIT_DONE && why.len > 0)
        fprintf(stderr, "tidemark: note: %s\n", buf_text(&why));
    return code;
}
