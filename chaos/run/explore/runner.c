/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/run/explore/runner.h"

#include <errno.h>
#include <unistd.h>

#include "chaos/base/os/option.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/json_get.h"
#include "chaos/run/explore/results.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

enum { PACKAGE_BYTES_MAX = 1 << 20 };

/* Programs that pass their later words on, and their words of command. */
#define LAUNCHERS "npx|pnpm|yarn|bunx|exec|node|env|cross-env|nyc|c8"

static const struct kind {
    const char *name;
    const char *variable;   /* takes the options; NULL: they follow the program's words */
    const char *options[4]; /* the path follows the last one */
    bool always;            /* the variable does no harm, so it is set for any program */
} kinds[] = {
    {"pytest", "PYTEST_ADDOPTS", {"--junitxml="}, true},
    {"mocha", "MOCHA_OPTIONS", {"--reporter", "json", "--reporter-option", "output="}, false},
    {"jest", NULL, {"--json", "--outputFile="}, false},
    {"vitest", NULL, {"--reporter=default", "--reporter=json", "--outputFile.json="}, false},
};

/* ---- What the program is ---- */

/* A path names a program by its last part, as node_modules/jest/bin/jest.js does. */
static bool is_among(const char *word, const char *names)
{
    const char *slash = strrchr(word, '/'), *name = slash != NULL ? slash + 1 : word;
    char *stem cleanup(text_release) = xstrndup(name, strcspn(name, ".@"));
    return option_is_among(stem, bytes_text(names));
}

static bool has_word(char *const *words, const char *names)
{
    for (; *words != NULL; words++)
        if (is_among(*words, names))
            return true;
    return false;
}

/* Whether further options would reach the runner, and would not meet a file of the user's. */
static bool takes_options(char *const *words, const struct kind *kind)
{
    while (*words != NULL && !is_among(*words, kind->name) &&
           (is_among(*words, LAUNCHERS) || **words == '-' || strchr(*words, '=') != NULL))
        words++;
    bool takes = *words != NULL && is_among(*words, kind->name);
    for (; takes && *words != NULL; words++)
        takes = strcmp(*words, "--") != 0 && strncmp(*words, "--outputFile", 12) != 0;
    return takes;
}

/* The script of package.json that `npm test` or `yarn run NAME` runs. The caller's. May be NULL. */
static char *find_script(char *const *words)
{
    struct buf text cleanup(buf_deinit) = {0};
    if (words[1] == NULL || !is_among(words[0], "npm|pnpm|yarn") ||
        !file_read("package.json", PACKAGE_BYTES_MAX, &text))
        return NULL;
    const char *name = is_among(words[1], "run|run-script") ? words[2]
                       : strcmp(words[1], "t") == 0         ? "test"
                                                            : words[1];
    json_t *package cleanup(json_release) = json_loads(buf_text(&text), 0, NULL);
    const char *script =
        name != NULL ? json_get_text(json_object_get(package, "scripts"), name) : NULL;
    return script != NULL ? xstrdup(script) : NULL;
}

/* The script's words, and those that the user has put behind its name. */
static void list_words(char *const *program, const char *script, struct text_list *to)
{
    char *copy cleanup(text_release) = xstrdup(script);
    for (char *rest = copy, *word; (word = strsep(&rest, " \t")) != NULL;)
        if (*word != 0)
            text_list_extend(to, word, NULL);
    for (program += 2; *program != NULL; program++)
        if (strcmp(*program, "--") != 0)
            text_list_extend(to, *program, NULL);
}

/* ---- Asking for the file ---- */

static void list_options(const struct kind *kind, const char *path, struct text_list *to)
{
    for (size_t i = 0; i < array_len(kind->options) && kind->options[i] != NULL; i++) {
        bool is_last = i + 1 == array_len(kind->options) || kind->options[i + 1] == NULL;
        text_list_add(to, "%s%s", kind->options[i], is_last ? path : "");
    }
}

/* The user's own value comes last, so that it wins. */
static void set_variable(struct runner *runner, const struct kind *kind)
{
    struct text_list options cleanup(text_list_deinit) = {0};
    struct buf entry cleanup(buf_deinit) = {0};
    list_options(kind, runner->path, &options);
    buf_printf(&entry, "%s=", kind->variable);
    size_t name_len = entry.len;
    for (uint32_t i = 0; i < options.count; i++) {
        text_append_shell_word(&entry, options.at[i]);
        buf_append_u8(&entry, ' ');
    }
    for (char **at = runner->environment.at; *at != NULL; at++) {
        if (strncmp(*at, buf_text(&entry), name_len) != 0)
            continue;
        buf_append_text(&entry, *at + name_len);
        free(*at);
        *at = xstrdup(buf_text(&entry));
        return;
    }
    text_list_extend(&runner->environment, buf_text(&entry), NULL);
}

/* npm passes on only the words behind a `--`. */
static void add_options(struct runner *runner, const struct kind *kind, bool of_script)
{
    if (of_script && is_among(runner->words.at[0], "npm") && !has_word(runner->words.at, "--"))
        text_list_extend(&runner->words, "--", NULL);
    list_options(kind, runner->path, &runner->words);
}

/* A script of several commands would give the options to its last one. One with a pipe may read the
 * runner's output, which Mocha leaves out when it writes JSON. */
static void arrange(struct runner *runner, char *const *program)
{
    struct text_list of_script cleanup(text_list_deinit) = {0};
    char *script cleanup(text_release) = find_script(program);
    if (script != NULL)
        list_words(program, script, &of_script);
    char *const *words = of_script.count > 0 ? of_script.at : program;
    bool is_one_call = script == NULL || strpbrk(script, "&|;<>`()\n") == NULL;
    bool keeps_output = script == NULL || strpbrk(script, "|>`(") == NULL;
    runner->is_expected = script != NULL;
    for (const struct kind *kind = kinds; kind < kinds + array_len(kinds); kind++) {
        bool is_named = has_word(words, kind->name);
        runner->is_expected |= is_named;
        if (kind->variable != NULL && (kind->always || (is_named && keeps_output)))
            set_variable(runner, kind);
        else if (kind->variable == NULL && is_one_call && takes_options(words, kind))
            add_options(runner, kind, script != NULL);
    }
}

void runner_init(struct runner *runner, char **program, const struct text_list *environment,
                 const char *given, const char *own)
{
    *runner = (struct runner){.path = xstrdup(given != NULL ? given : own),
                              .is_given = given != NULL,
                              .is_expected = given != NULL};
    for (char **word = program; *word != NULL; word++)
        text_list_extend(&runner->words, *word, NULL);
    for (uint32_t i = 0; i < environment->count; i++)
        text_list_extend(&runner->environment, environment->at[i], NULL);
    if (given == NULL)
        arrange(runner, program);
}

void runner_deinit(struct runner *runner)
{
    text_list_deinit(&runner->words);
    text_list_deinit(&runner->environment);
    free(runner->path);
}

/* ---- Reading it ---- */

void runner_begin(struct runner *runner)
{
    if (stat(runner->path, &runner->before) != 0)
        runner->before = (struct stat){0};
}

json_t *runner_results(const struct runner *runner, struct buf *error)
{
    struct buf text cleanup(buf_deinit) = {0};
    struct stat now;
    if (stat(runner->path, &now) != 0)
        return NULL;
    if (!S_ISREG(now.st_mode)) {
        buf_append_text(error, "it is not a regular file");
        return NULL;
    }
    if (now.st_ctim.tv_sec == runner->before.st_ctim.tv_sec &&
        now.st_ctim.tv_nsec == runner->before.st_ctim.tv_nsec)
        return NULL;
    if (!file_read(runner->path, RESULTS_BYTES_MAX + 1, &text)) {
        buf_append_text(error, strerror(errno));
        return NULL;
    }
    char *directory cleanup(text_release) = getcwd(NULL, 0);
    return results_read(buf_view(&text), directory != NULL ? directory : "", error);
}
