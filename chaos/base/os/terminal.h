/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_OS_TERMINAL_H
#define BASE_OS_TERMINAL_H

/* What every command's words to the outside have in common. Whoever reads standard output believes
 * that he has all of it, so a command whose output could not be written has failed, whatever else
 * it did: exit code 2 and a line on standard error. A reader who has gone away (`| head`) wanted no
 * more: nothing is said, and the exit code is that of the work.
 *
 * Keys, items and files are users' text, and a terminal obeys the control characters in them. So
 * stdout and stderr write each one but a tab and a newline as \uXXXX. In JSON that means the same.
 */

#include "chaos/base/text/refusal.h"
#include "conflict/base/bytes.h"

enum { EXIT_DONE = 0, EXIT_FAILED = 1, EXIT_USAGE = 2, EXIT_UNKNOWN = 3 };

/* The first thing in main. The check itself comes when the process exits, however it does. */
void terminal_begin(void);
/* Whether standard output is a terminal that takes colours, and NO_COLOR is not set. */
bool terminal_has_colour(void);
/* Writes a control sequence of our own to standard output. */
void terminal_write_sequence(const char *sequence);
/* Each line of the text to standard error, after our name. */
void terminal_print_lines(struct bytes text);

/* ---- Refusals ----
 *
 * With --json, a command that does not exit with 0 ends standard error with its first refusal, as
 * one line of JSON. Standard output stays empty, so that no script takes a refusal for a result. */

void terminal_set_json(bool json);
/* Prints the message as terminal_print_lines does, keeps the refusal, and returns EXIT_USAGE. */
int terminal_refuse(enum refusal refusal, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Keeps a refusal whose message someone else prints. */
void terminal_keep_refusal(const char *code, const char *message);
void terminal_forget_refusal(void);

#endif
