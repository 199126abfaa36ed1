/* SPDX-License-Identifier: Apache-2.0 */
/* argp takes the words apart, the slots say what becomes of them. */

#include "chaos/base/os/option.h"

#include <string.h>

#include "chaos/base/os/terminal.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

struct parsing {
    const struct option_command *command;
    const struct option_topic *topics; /* may be NULL */
    void *arguments;
    struct option_words *words;
};

bool option_number(const char *text, uint64_t low, uint64_t high, uint64_t *ret)
{
    uint64_t value;
    check(low <= high);
    if (!text_parse_whole(text, high, &value) || value < low)
        return false;
    *ret = value;
    return true;
}

static bool is_end(const struct argp_option *option)
{
    return option->key == 0 && option->doc == NULL;
}

const struct option_topic *option_find_topic(const struct option_topic *topics, const char *word)
{
    for (; topics != NULL && topics->word != NULL; topics++)
        if (strcmp(topics->word, word) == 0)
            return topics;
    return NULL;
}

static bool belongs(const struct argp_option *option, const struct option_topic *topic)
{
    for (size_t i = 0; i < OPTION_NAMED_MAX && topic->options[i] != NULL; i++)
        if (strcmp(topic->options[i], option->name) == 0)
            return true;
    return topic->group != 0 && option->group == topic->group;
}

struct option_command option_narrow(const struct option_command *command,
                                    const struct option_topic *topic,
                                    struct argp_option ret_options[OPTION_ROWS_MAX])
{
    struct option_command narrow = *command;
    size_t count = 0;
    for (const struct argp_option *option = command->options; !is_end(option); option++)
        if (option->key != 0 && belongs(option, topic)) {
            check(count + 1 < OPTION_ROWS_MAX);
            ret_options[count++] = *option;
        }
    ret_options[count] = (struct argp_option){0};
    narrow.options = ret_options;
    narrow.words = topic->words;
    narrow.doc = topic->doc;
    return narrow;
}

const char *option_find_name(const struct option_command *command, int key)
{
    const struct argp_option *option = command->options;
    while (!is_end(option) && option->key != key)
        option++;
    return option->name;
}

static void take_number(const struct parsing *parsing, const struct option_slot *slot,
                        const char *value, struct argp_state *state)
{
    uint64_t number;
    if (option_number(value, slot->low, slot->high, &number))
        memcpy((char *)parsing->arguments + slot->offset, &number, sizeof(number));
    else
        argp_error(state, "--%s: expected a whole number from %llu to %llu, came '%s'",
                   option_find_name(parsing->command, slot->key), (unsigned long long)slot->low,
                   (unsigned long long)slot->high, value);
}

static void append(char **list, const char *value)
{
    char *longer = *list == NULL ? xstrdup(value) : text_new("%s,%s", *list, value);
    free(*list);
    *list = longer;
}

void option_append(json_t **array, const char *value, size_t len)
{
    if (*array == NULL)
        *array = json_array();
    json_array_append_new(*array, json_stringn_nocheck(value, len)); /* a path need not be UTF-8 */
}

static void take(const struct parsing *parsing, const struct option_slot *slot, char *value,
                 struct argp_state *state)
{
    char *place = (char *)parsing->arguments + slot->offset;
    switch (slot->kind) {
    case OPTION_TEXT:
        memcpy(place, &value, sizeof(value));
        return;
    case OPTION_TRUTH:
        memcpy(place, &(bool){true}, sizeof(bool));
        return;
    case OPTION_NUMBER:
        take_number(parsing, slot, value, state);
        return;
    case OPTION_LIST:
        append((void *)place, value);
        return;
    case OPTION_ARRAY:
    case OPTION_URLS:
        option_append((void *)place, value, strlen(value));
        return;
    case OPTION_CALL:
        slot->take(parsing->arguments, value, state);
        return;
    }
    unreachable();
}

static void take_word(const struct parsing *parsing, const char *value, struct argp_state *state)
{
    struct option_words *words = parsing->words;
    if (parsing->command->words == NULL)
        argp_error(state, "this command takes options only; came '%s'", value);
    else if (words->count == OPTION_WORDS_MAX)
        argp_error(state, "too many words, from '%s' on", value);
    else
        words->at[words->count++] = value;
}

static error_t parse(int key, char *value, struct argp_state *state)
{
    const struct parsing *parsing = state->input;
    if (key == ARGP_KEY_INIT) {
        state->child_inputs[0] = state->child_inputs[1] = state->input;
        return 0;
    }
    if (key == ARGP_KEY_ARG) {
        take_word(parsing, value, state);
        return 0;
    }
    for (size_t i = 0; i < parsing->command->slot_count; i++)
        if (parsing->command->slots[i].key == key) {
            take(parsing, &parsing->command->slots[i], value, state);
            return 0;
        }
    return ARGP_ERR_UNKNOWN;
}

/* ---- "-5" ---- */

/* To argp that is an option. As one that is hidden it comes here, and is a word again. */
static error_t parse_digit(int key, char *value, struct argp_state *state)
{
    if (key < '0' || key > '9')
        return ARGP_ERR_UNKNOWN;
    const char *word = state->argv[state->next - 1];
    bool whole = word[0] == '-' && word[1] == key && (value == NULL || value == word + 2);
    if (whole)
        take_word(state->input, word, state);
    else
        argp_error(state, "there is no option -%c", key);
    return 0;
}

#define DIGIT(key)                                                                                 \
    {                                                                                              \
        NULL, key, "", OPTION_HIDDEN | OPTION_ARG_OPTIONAL, NULL, 0                                \
    }
static const struct argp_option digits[] = {DIGIT('0'), DIGIT('1'), DIGIT('2'), DIGIT('3'),
                                            DIGIT('4'), DIGIT('5'), DIGIT('6'), DIGIT('7'),
                                            DIGIT('8'), DIGIT('9'), {0}};
static const struct argp argp_digits = {digits, parse_digit, NULL, NULL, NULL, NULL, NULL};

/* ---- Help ---- */

/* Takes the place of argp's own --help, and adds -h. */
static error_t parse_help(int key, char *value, struct argp_state *state)
{
    (void)value;
    if (key != 'h')
        return ARGP_ERR_UNKNOWN;
    const struct parsing *parsing = state->input;
    const struct option_topic *topic =
        option_find_topic(parsing->topics, parsing->words->count > 0 ? parsing->words->at[0] : "");
    if (topic == NULL) {
        argp_state_help(state, stdout, ARGP_HELP_STD_HELP);
    } else {
        struct argp_option own[OPTION_ROWS_MAX];
        struct option_command narrow = option_narrow(parsing->command, topic, own);
        char *name = text_new("%s %s", narrow.name, topic->word);
        narrow.name = name;
        option_help(&narrow, stdout);
        free(name);
    }
    exit(EXIT_DONE);
}

static const struct argp_option helps[] = {{"help", 'h', NULL, OPTION_HIDDEN, NULL, 0}, {0}};
static const struct argp argp_helps = {helps, parse_help, NULL, NULL, NULL, NULL, NULL};
static const struct argp_child children[] = {
    {&argp_helps, 0, NULL, 0}, {&argp_digits, 0, NULL, 0}, {0}};

static struct argp argp_of(const struct option_command *command)
{
    return (struct argp){
        command->options, parse, command->words, command->doc, children, NULL, NULL};
}

void option_parse(const struct option_command *command, int argc, char **argv, void *arguments,
                  struct option_words *ret_words)
{
    option_parse_topics(command, NULL, argc, argv, arguments, ret_words);
}

void option_parse_topics(const struct option_command *command, const struct option_topic *topics,
                         int argc, char **argv, void *arguments, struct option_words *ret_words)
{
    struct parsing parsing = {command, topics, arguments, ret_words};
    const struct argp argp = argp_of(command);
    ret_words->count = 0;
    argp_err_exit_status = EXIT_USAGE;
    argv[0] = (char *)(uintptr_t)command->name; /* it is only printed */
    argp_parse(&argp, argc, argv, ARGP_IN_ORDER, NULL, &parsing);
}

void option_help(const struct option_command *command, FILE *to)
{
    struct argp argp = argp_of(command);
    if (is_end(argp.options))
        argp.options = NULL; /* glibc leaks memory over an empty table */
    char *name = xstrdup(command->name);
    argp_help(&argp, to, ARGP_HELP_STD_HELP, name);
    free(name);
}
