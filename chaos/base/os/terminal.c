/* SPDX-License-Identifier: Apache-2.0 */
/* The check hangs on exit() because not only our commands end there: so does argp, after --help and
 * --version. Errors of a stream stick to it, so looking once, at the end, misses none. */

#include "chaos/base/os/terminal.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "chaos/base/text/file.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/unicode.h"

/* ---- Escaping ---- */

enum { ESCAPED_BYTES_MAX = 2 + sizeof("\\u0000") };

struct escaping_stream {
    int fd;
    uint8_t begun[2]; /* the first bytes of a character that the last write has cut */
    size_t begun_len;
};

/* Returns how many bytes it has put at `to`. No control character takes more than three bytes.
 * Bytes that are not UTF-8 pass as they are. */
static size_t escape_byte(struct escaping_stream *stream, uint8_t byte, char to[ESCAPED_BYTES_MAX])
{
    size_t len = stream->begun_len;
    bool continues = len > 0 && (byte & 0xc0) == 0x80;
    if (continues && len == 1 && stream->begun[0] >= 0xe0) {
        stream->begun[stream->begun_len++] = byte;
        return 0;
    }
    uint32_t character = byte;
    if (continues) {
        character = stream->begun[0] & 0x1fU;
        if (len == 2)
            character = character << 6 | (stream->begun[1] & 0x3fU);
        character = character << 6 | (byte & 0x3fU);
    }
    memcpy(to, stream->begun, len);
    stream->begun_len = 0;
    if ((continues || byte < 0x80) && unicode_is_control(character) && byte != '\t' &&
        byte != '\n') {
        len = continues ? 0 : len;
        return len + (size_t)snprintf(to + len, ESCAPED_BYTES_MAX - len, "\\u%04x", character);
    }
    if (byte >= 0xc0 && byte < 0xf0)
        stream->begun[stream->begun_len++] = byte;
    else
        to[len++] = (char)byte;
    return len;
}

/* It allocates nothing, because a failed check() is printed through it too. */
static ssize_t write_escaped(void *context, const char *text, size_t len)
{
    struct escaping_stream *stream = context;
    char escaped[2 * BUFSIZ];
    for (size_t taken = 0; taken < len;) {
        size_t filled = 0;
        while (taken < len && filled + ESCAPED_BYTES_MAX <= sizeof(escaped))
            filled += escape_byte(stream, (uint8_t)text[taken++], escaped + filled);
        if (!file_write_all(stream->fd, escaped, filled))
            return 0;
    }
    return (ssize_t)len;
}

static int close_escaped(void *context)
{
    const struct escaping_stream *stream = context;
    bool written = file_write_all(stream->fd, stream->begun, stream->begun_len);
    return close(stream->fd) == 0 && written ? 0 : EOF;
}

static FILE *open_escaped(struct escaping_stream *stream, int buffering)
{
    FILE *file = fopencookie(
        stream, "w", (cookie_io_functions_t){.write = write_escaped, .close = close_escaped});
    check(file != NULL && setvbuf(file, NULL, buffering, 0) == 0);
    return file;
}

bool terminal_has_colour(void)
{
    const char *refusal = getenv("NO_COLOR"), *terminal = getenv("TERM");
    return isatty(STDOUT_FILENO) && (refusal == NULL || *refusal == 0) && terminal != NULL &&
           strcmp(terminal, "dumb") != 0;
}

void terminal_write_sequence(const char *sequence)
{
    fflush(stdout);
    (void)file_write_all(STDOUT_FILENO, sequence, strlen(sequence));
}

/* ---- The refusal as JSON ---- */

static bool wants_json;
static json_t *first_refusal;

void terminal_set_json(bool json)
{
    wants_json = json;
}

void terminal_keep_refusal(const char *code, const char *message)
{
    size_t len = strlen(message);
    char *trimmed cleanup(text_release) =
        text_new("%.*s", (int)(len - (len > 0 && message[len - 1] == '\n')), message);
    if (first_refusal == NULL)
        first_refusal =
            json_pack("{s:o, s:o}", "code", text_json_new(code), "error", text_json_new(trimmed));
}

void terminal_forget_refusal(void)
{
    json_decref(first_refusal);
    first_refusal = NULL;
}

static void print_refusal(int exit_code, void *unused)
{
    (void)unused;
    char *line cleanup(text_release) = json_dumps(first_refusal, JSON_COMPACT);
    if (wants_json && exit_code != EXIT_DONE && line != NULL)
        fprintf(stderr, "%s\n", line);
    terminal_forget_refusal();
}

/* ---- Output that is lost ---- */

/* Of a pipe or a socket; asked beforehand, as the error that stuck does not say its reason. */
static bool reader_has_left(void)
{
    struct pollfd output = {.fd = STDOUT_FILENO, .events = POLLOUT};
    return poll(&output, 1, 0) == 1 && (output.revents & (POLLERR | POLLHUP)) != 0 &&
           !isatty(STDOUT_FILENO);
}

static void at_exit(void)
{
    bool left = reader_has_left(), failed = ferror(stdout) != 0;
    errno = 0;
    if (fclose(stdout) == 0 && !failed)
        return;
    if (left || errno == EPIPE)
        return;
    fprintf(stderr, "tidemark: standard output could not be written%s%s\n", errno == 0 ? "" : ": ",
            errno == 0 ? "" : strerror(errno));
    fflush(stderr);
    _exit(EXIT_USAGE);
}

/* If one of the three is closed, the next file that is opened would get its number, and what we say
 * would go into it. In its place comes one that refuses. */
static void occupy_standard_descriptors(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
        if (fcntl(fd, F_GETFD) < 0 && errno == EBADF)
            check(open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY) == fd);
}

void terminal_begin(void)
{
    static struct escaping_stream output = {.fd = STDOUT_FILENO}, errors = {.fd = STDERR_FILENO};
    occupy_standard_descriptors();
    stdout = open_escaped(&output, isatty(STDOUT_FILENO) ? _IOLBF : _IOFBF);
    stderr = open_escaped(&errors, _IONBF);
    check(atexit(at_exit) == 0 && on_exit(print_refusal, NULL) == 0);
}

void terminal_print_lines(struct bytes text)
{
    for (size_t at = 0, len; at < text.len; at += len + 1) {
        const uint8_t *line = text.at + at, *end = memchr(line, '\n', text.len - at);
        len = end == NULL ? text.len - at : (size_t)(end - line);
        fprintf(stderr, "tidemark: %.*s\n", (int)len, (const char *)line);
    }
}

int terminal_refuse(enum refusal refusal, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    char *message cleanup(text_release) = text_new_list(format, arguments);
    va_end(arguments);
    terminal_print_lines(bytes_text(message));
    terminal_keep_refusal(refusal_code(refusal).text, message);
    return EXIT_USAGE;
}
