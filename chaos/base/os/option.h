/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_OS_OPTION_H
#define BASE_OS_OPTION_H

/* The options of a command as a table: argp knows their names and helps, a slot says where each
 * goes. Numbers are read in one way only, and refused with the range that they must lie in. */

#include <argp.h>
#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

enum { OPTION_WORDS_MAX = 64, OPTION_ROWS_MAX = 96, OPTION_NAMED_MAX = 12 };

enum option_kind {
    OPTION_TEXT,   /* const char *, borrowed of argv */
    OPTION_TRUTH,  /* bool: it was given */
    OPTION_NUMBER, /* uint64_t */
    OPTION_LIST,   /* char *, owned: the values of a repeated option, with commas between them */
    OPTION_ARRAY,  /* json_t *, owned: an array of the values of a repeated option */
    OPTION_URLS,   /* the same, for values that are URLs and may hold commas */
    OPTION_CALL
};

struct option_slot {
    int key; /* of struct argp_option */
    enum option_kind kind;
    size_t offset; /* into the command's arguments */
    uint64_t low, high;
    void (*take)(void *arguments, char *value, struct argp_state *state);
};

struct option_words { /* what is no option */
    const char *at[OPTION_WORDS_MAX];
    int count;
};

struct option_command {
    const char *name; /* "tidemark sim" */
    const struct argp_option *options;
    const struct option_slot *slots;
    size_t slot_count;
    const char *words; /* for help, what it takes beside options; NULL: nothing */
    const char *doc;
};

/* One of several commands that share a table of options. A list of them ends with {0}. */
struct option_topic {
    const char *word;  /* "link" */
    const char *words; /* its forms, one a line; NULL: it takes no words */
    int group;         /* it has all options of this group of argp's; 0: of none */
    const char *options[OPTION_NAMED_MAX]; /* and these */
    const char *doc;
};

/* Fills arguments and words, or ends the process: after help, or with EXIT_USAGE. */
void option_parse(const struct option_command *command, int argc, char **argv, void *arguments,
                  struct option_words *ret_words);
/* The same, but --help after a topic's word tells of that topic alone. */
void option_parse_topics(const struct option_command *command, const struct option_topic *topics,
                         int argc, char **argv, void *arguments, struct option_words *ret_words);
void option_help(const struct option_command *command, FILE *to);
/* The command with only the words, options and text of the topic. It borrows ret_options. */
struct option_command option_narrow(const struct option_command *command,
                                    const struct option_topic *topic,
                                    struct argp_option ret_options[OPTION_ROWS_MAX]);
const struct option_topic *option_find_topic(const struct option_topic *topics, const char *word);
const char *option_find_name(const struct option_command *command, int key);
/* Appends to the value of an OPTION_ARRAY, which may be NULL. */
void option_append(json_t **array, const char *value, size_t len);
/* A whole number of digits only, from low to high. */
bool option_number(const char *text, uint64_t low, uint64_t high, uint64_t *ret);

#endif
