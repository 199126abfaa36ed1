/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the row of command_table.c that a command line names, checks the words against its form,
 * and runs it. The help and the refusals are made of the same rows. */

#include <ctype.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/table_name.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/value.h"
#include "chaos/cli/command_table.h"
#include "chaos/cluster/config/setting.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/zone.h"

/* ---- Forms ---- */

/* The word of the form at this index; empty beyond the last. */
static struct bytes form_word(const struct command *row, int index)
{
    const char *at = row->form;
    for (; index > 0; index--) {
        at += strcspn(at, " ");
        at += *at == ' ';
    }
    return bytes_make(at, strcspn(at, " "));
}

static bool has_verb(const struct command *row)
{
    return form_word(row, 1).len > 0 && islower(form_word(row, 1).at[0]);
}

/* The first row of a name. NULL: there is none. */
static const struct command *find_name(struct bytes name)
{
    for (const struct command *row = command_table; row->form != NULL; row++)
        if (bytes_equal(form_word(row, 0), name))
            return row;
    return NULL;
}

/* The row that has the help and the options of this one. */
static const struct command *head_of(const struct command *row)
{
    return row->help != NULL ? row : find_name(form_word(row, 0));
}

/* The row of this name that has the verb. NULL: there is none. */
static const struct command *find_verb(const struct command *first, const char *verb)
{
    for (const struct command *row = first; row->form != NULL; row++)
        if (bytes_equal(form_word(row, 0), form_word(first, 0)) && has_verb(row) &&
            option_is_among(verb, form_word(row, 1)))
            return row;
    return NULL;
}

/* Appends the words from `first` on. `verb` takes the place of the row's verbs, unless it is NULL.
 */
static void write_form(const struct command *row, int first, const char *verb, struct buf *to)
{
    for (int i = first; form_word(row, i).len > 0; i++) {
        struct bytes word = i == 1 && verb != NULL ? bytes_text(verb) : form_word(row, i);
        buf_append_text(to, i > first ? " " : "");
        buf_append_bytes(to, bytes_is(word, "R") ? bytes_literal("REGION") : word);
    }
}

/* Appends the forms of all rows that have this head. */
static void write_forms(const struct command *head, int first, const char *between, struct buf *to)
{
    for (const struct command *row = head; row->form != NULL; row++) {
        if (head_of(row) != head)
            continue;
        buf_append_text(to, row != head ? between : "");
        write_form(row, first, NULL, to);
    }
}

/* ---- Words ---- */

static bool is_region_name(const char *word)
{
    return *word != 0 && strlen(word) < 64 &&
           strspn(word, "abcdefghijklmnopqrstuvwxyz0123456789-") == strlen(word);
}

static bool is_zone_name(const char *word)
{
    return zone_find(word) != 0;
}

bool command_read_ms(const char *word, uint64_t *ret)
{
    uint64_t ns;
    if (!value_time(bytes_text(word), &ns))
        return text_parse_whole(word, SETTING_MS_MAX, ret);
    *ret = ns / 1000000;
    return ns % 1000000 == 0 && *ret <= SETTING_MS_MAX;
}

/* The types of the words in capitals. Their values go into a path or into JSON without escapes. */
static const struct word_type {
    const char *names;
    const char *expected;
    bool (*allowed)(const char *word); /* NULL: a time, as milliseconds */
} word_types[] = {
    {"R|A|B", "the name of a region, such as us-east-1", .allowed = is_region_name},
    {"TABLE", TABLE_NAME_EXPECTED, .allowed = table_name_allowed},
    {"ZONE", "a zone: a, b or c", .allowed = is_zone_name},
    {"TIME", "a time such as 500ms or 2s, or whole milliseconds, at most 3600000", NULL},
};

static const struct word_type *get_type(const char *name)
{
    for (const struct word_type *type = word_types; type < word_types + array_len(word_types);
         type++)
        if (option_is_among(name, bytes_text(type->names)))
            return type;
    check_unreachable();
}

static int take_word(struct invocation *invocation, int index)
{
    struct buf name cleanup(buf_deinit) = {0};
    buf_append_bytes(&name, form_word(invocation->command, index));
    const struct word_type *type = get_type(buf_text(&name));
    const char *word = invocation->words.at[index];
    uint64_t number = 0;
    if (type->allowed != NULL ? !type->allowed(word) : !command_read_ms(word, &number))
        return command_refuse_word(REFUSAL_BAD_VALUE, type->expected, word);
    json_object_set_new(invocation->values, buf_text(&name),
                        type->allowed != NULL ? json_string(word)
                                              : json_integer((json_int_t)number));
    return EXIT_DONE;
}

/* Refuses the word at this index, or its absence. `verb` is NULL unless the row has it. */
static int refuse_form(const struct invocation *invocation, const char *verb, int index)
{
    const struct command *head = head_of(invocation->command);
    const struct option_words *words = &invocation->words;
    struct buf form cleanup(buf_deinit) = {0};
    buf_append_text(&form, "tidemark ");
    if (head->expected != NULL)
        buf_append_text(&form, head->expected);
    else if (verb != NULL)
        write_form(invocation->command, 0, verb, &form);
    else
        write_forms(head, 0, ", or tidemark ", &form);
    if (index < words->count)
        return command_refuse_word(REFUSAL_BAD_USAGE, buf_text(&form), words->at[index]);
    struct buf came cleanup(buf_deinit) = {0};
    for (int i = 0; i < words->count; i++)
        buf_printf(&came, " %s", words->at[i]);
    return terminal_refuse(
        REFUSAL_BAD_USAGE,
        "an argument is missing: expected %s, but got tidemark%s. `tidemark help` tells more.",
        buf_text(&form), buf_text(&came));
}

/* Checks the words against the row's form, and fills `values`. Returns an exit code. */
static int take_words(struct invocation *invocation)
{
    const struct command *row = invocation->command;
    const struct option_words *words = &invocation->words;
    const char *verb = has_verb(row) && words->count > 1 ? words->at[1] : NULL;
    if (has_verb(row) && (verb == NULL || !option_is_among(verb, form_word(row, 1))))
        return refuse_form(invocation, NULL, 1);
    int wanted = 1, code = EXIT_DONE;
    while (form_word(row, wanted).len > 0)
        wanted++;
    if (words->count != wanted)
        return refuse_form(invocation, verb, wanted);
    invocation->values = json_pack("{s:s*}", "VERB", verb);
    for (int i = verb != NULL ? 2 : 1; i < wanted && code == EXIT_DONE; i++)
        code = take_word(invocation, i);
    return code;
}

/* ---- Help ---- */

/* A command as option.h knows it, with the memory for that. */
struct syntax {
    struct option_command command;
    struct option_row options[OPTION_ROWS_MAX];
    struct buf name, usage, help;
};

static void syntax_deinit(struct syntax *syntax)
{
    buf_deinit(&syntax->name);
    buf_deinit(&syntax->usage);
    buf_deinit(&syntax->help);
}

/* The row whose overview stands for the name of this one. NULL: the name's form is its line. */
static const struct command *find_overview(const struct command *head)
{
    struct buf name cleanup(buf_deinit) = {0};
    buf_append_bytes(&name, form_word(head, 0));
    for (const struct command *row = command_table; row->form != NULL; row++) {
        const char *form = row->overview.form;
        if (form != NULL && option_is_among(buf_text(&name), bytes_make(form, strcspn(form, " "))))
            return row;
    }
    return NULL;
}

/* The forms that `tidemark help` sums up are listed after the options. */
static void write_help(const struct command *head, struct buf *to)
{
    size_t len = strcspn(head->help, "\v");
    buf_append(to, head->help, len);
    if (head == find_name(form_word(head, 0)) && find_overview(head) != NULL) {
        buf_append_text(to, "\vCommands:\n");
        for (const struct command *row = head; row->form != NULL; row++)
            if (row->summary != NULL && find_name(form_word(row, 0)) == head)
                option_list_command(row->form, row->summary, to);
        buf_append_u8(to, '\n');
        len += head->help[len] != 0;
    }
    buf_append_text(to, head->help + len);
    if (head->help_end != NULL)
        head->help_end(to);
}

static const struct option_row common_options[] = {
    {"control", "URL",
     "The cluster's control API (default: $TIDEMARK_CONTROL, else 127.0.0.1:8474)",
     OPTION_MEMBER(struct invocation, request.control), .letter = 'c'},
    {"json", NULL, "Print JSON", OPTION_MEMBER(struct invocation, json), .letter = 'j'},
    {0}};

static void list_options(const struct command *head, struct option_row table[OPTION_ROWS_MAX])
{
    option_add_rows(table, head->options);
    option_add_rows(table, head->offline ? common_options + 1 : common_options);
    if (head->add_options != NULL)
        head->add_options(table);
}

void command_line_list_options(const char *name, struct option_row table[OPTION_ROWS_MAX])
{
    list_options(find_name(bytes_text(name)), table);
}

static void describe_command(const struct command *head, struct syntax *ret)
{
    int name_words = head == find_name(form_word(head, 0)) ? 1 : 2;
    buf_append_text(&ret->name, "tidemark");
    for (int i = 0; i < name_words; i++) {
        buf_append_u8(&ret->name, ' ');
        buf_append_bytes(&ret->name, form_word(head, i));
    }
    write_forms(head, name_words, "\n", &ret->usage);
    const char *usage = head->usage != NULL ? head->usage : buf_text(&ret->usage);
    list_options(head, ret->options);
    write_help(head, &ret->help);
    ret->command = (struct option_command){buf_text(&ret->name), ret->options, usage,
                                           buf_text(&ret->help), NULL};
}

#define PROGRAM_HELP                                                                               \
    "DynamoDB global tables on your own machine. Each Region is a process, and you\n"              \
    "can break the Regions and the links between them."

static void print_overview(FILE *to)
{
    struct buf text cleanup(buf_deinit) = {0};
    buf_append_text(&text, "Usage: tidemark COMMAND [OPTION...]\n" PROGRAM_HELP "\n");
    for (const struct command *row = command_table; row->form != NULL; row++) {
        if (row->group != NULL)
            buf_printf(&text, "\n%s:\n", row->group);
        if (row->overview.form != NULL)
            option_list_command(row->overview.form, row->overview.summary, &text);
        else if (row->summary != NULL && row == find_name(form_word(row, 0)) &&
                 find_overview(row) == NULL)
            option_list_command(row->form, row->summary, &text);
    }
    fprintf(to,
            "%s\n`tidemark help COMMAND` has its options. Most take --control URL and --json.\n"
            "Exit code, unless that help says otherwise: 0 done, 1 failed, 2 not understood.\n",
            buf_text(&text));
}

static bool print_topic(const char *word)
{
    (void)word;
    print_overview(stdout);
    return true;
}

/* `help link` becomes `link --help`. The word `help` may be at argv[at]. */
static void take_help(int argc, char **argv, int at)
{
    static char option[] = "--help";
    if (argc < 3 || strcmp(argv[at], "help") != 0)
        return;
    /* Only past words: an option could take --help as its value, and the command would run. */
    for (; at + 1 < argc && argv[at + 1][0] != '-'; at++)
        argv[at] = argv[at + 1];
    argv[at] = option;
}

static int refuse_unknown(const char *word)
{
    struct buf names cleanup(buf_deinit) = {0};
    if (strcmp(word, "lost") == 0) /* the name of the route, the file and the helpers' method */
        return terminal_refuse(REFUSAL_BAD_USAGE,
                               "there is no command 'lost': `tidemark rpo` lists the lost, "
                               "stranded and overwritten writes");
    if (find_name(bytes_text(word)) != NULL)
        return terminal_refuse(REFUSAL_BAD_USAGE, "put the options after `%s`", word);
    buf_append_text(&names, "one of ");
    for (const struct command *row = command_table; row->form != NULL; row++)
        if ((row->summary != NULL || row->help != NULL) && row == find_name(form_word(row, 0)))
            buf_printf(&names, "%.*s, ", (int)form_word(row, 0).len, row->form);
    buf_append_text(&names, "help");
    return command_refuse_word(REFUSAL_BAD_USAGE, buf_text(&names), word);
}

/* ---- Dispatch ---- */

static void invocation_deinit(struct invocation *invocation)
{
    json_decref(invocation->values);
    json_decref(invocation->maps);
    json_decref(invocation->tables);
    json_decref(invocation->thresholds);
    json_decref(invocation->stores);
    json_decref(invocation->services);
    free(invocation->explore.faults);
    sources_deinit(&invocation->sources);
    config_options_deinit(&invocation->settings);
}

/* Returns the least exit code above 0, so a failure comes before an unknown result. */
static int run_for_each_table(struct invocation *invocation)
{
    int gravest = EXIT_DONE;
    json_each(table, invocation->tables) {
        invocation->table = json_string_value(table);
        int code = invocation->command->run(invocation);
        gravest = gravest == EXIT_DONE || (code != EXIT_DONE && code < gravest) ? code : gravest;
    }
    return gravest;
}

static int run(const struct command *head, struct invocation *invocation)
{
    const struct option_words *words = &invocation->words;
    const struct command *row = words->count > 1 ? find_verb(head, words->at[1]) : NULL;
    invocation->command = row = row != NULL && head_of(row) == head ? row : head;
    int code = row->route != NULL ? take_words(invocation) : EXIT_DONE;
    if (code != EXIT_DONE)
        return code;
    if (invocation->tables != NULL && row->run != report_command)
        return run_for_each_table(invocation);
    return row->run != NULL ? row->run(invocation) : command_send(invocation, NULL, NULL);
}

static int parse_and_run(const struct command *head, int argc, char **argv)
{
    struct syntax syntax cleanup(syntax_deinit) = {0};
    struct invocation invocation cleanup(invocation_deinit) = {0};
    int own = 1;
    while (own < argc && !(head->has_program && strcmp(argv[own], "--") == 0))
        own++;
    invocation.program = own < argc ? argv + own + 1 : NULL;
    describe_command(head, &syntax);
    option_parse(&syntax.command, own, argv, &invocation, &invocation.words);
    return run(head, &invocation);
}

/* Handles a command line whose first word names no command: --help, --version, or a mistake. Of the
 * options after that word, at `name`, it reads only --json and --help. */
static int run_without_command(int argc, char **argv, int name)
{
    const struct option_command program = {"tidemark", common_options, "COMMAND", PROGRAM_HELP,
                                           print_topic};
    struct invocation invocation = {0};
    int count = name < argc ? name + 1 : argc;
    for (int i = count; i < argc; i++)
        if (option_is_among(argv[i], bytes_literal("--json|-j|--help|-h")))
            argv[count++] = argv[i];
    option_parse(&program, count, argv, &invocation, &invocation.words);
    const char *word = invocation.words.count > 0 ? invocation.words.at[0] : "";
    if (*word != 0 && strcmp(word, "help") != 0)
        return refuse_unknown(word);
    print_overview(*word != 0 ? stdout : stderr);
    terminal_keep_refusal(refusal_code(REFUSAL_BAD_USAGE).text, "expected a command");
    return *word != 0 ? EXIT_DONE : EXIT_USAGE;
}

/* The index of the next word from `at` on, after any --control and --json. */
static int skip_common_options(int argc, char **argv, int at)
{
    for (; at < argc; at++) {
        if (option_is_among(argv[at], bytes_literal("--control|-c")))
            at++;
        else if (!option_is_among(argv[at], bytes_literal("--json|-j")) &&
                 !bytes_starts_with(bytes_text(argv[at]), bytes_literal("--control=")))
            break;
    }
    return at;
}

/* NULL: the first word names no command. */
static const struct command *find_head(int argc, char **argv)
{
    int name = skip_common_options(argc, argv, 1), verb = skip_common_options(argc, argv, name + 1);
    const struct command *first = name < argc ? find_name(bytes_text(argv[name])) : NULL;
    if (first != NULL && first->main != NULL && name > 1)
        return NULL; /* it knows neither option */
    const struct command *row = first != NULL && verb < argc ? find_verb(first, argv[verb]) : NULL;
    return row != NULL ? head_of(row) : first;
}

int command_line_run(int argc, char **argv)
{
    const struct command *head = find_head(argc, argv);
    take_help(argc, argv, head != NULL && head->main != NULL ? 2 : 1);
    head = find_head(argc, argv);
    if (head == NULL)
        return run_without_command(argc, argv, skip_common_options(argc, argv, 1));
    return head->main != NULL ? head->main(argc - 1, argv + 1) : parse_and_run(head, argc, argv);
}
