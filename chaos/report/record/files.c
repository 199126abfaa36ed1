/* SPDX-License-Identifier: Apache-2.0 */
/* A directory per run. Each file is written beside its place and then moved there, so that whoever
 * finds one finds all of it. Reading goes line by line, through zlib for either file (it passes on
 * what is not compressed), and holds no more than one line at a time. */

#include "chaos/report/report.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "chaos/base/text/document.h"
#include "chaos/base/text/text.h"
#include "chaos/report/record/saved.h"
#include "chaos/scenario/random.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

static const char scenario_name[] = "scenario.yaml";
static const char events_name[] = "events.ndjson";
static const char history_name[] = "history.ndjson.gz";
static const char final_name[] = "remains.ndjson.gz";
static const char journal_name[] = "journal.ndjson.gz";

/* A byte of the binary journal takes fewer bytes than this as text. */
enum { JOURNAL_TEXT_GROWTH_MAX = 16 };

static void free_path(char **path)
{
    free(*path);
}

/* ---- Writing ---- */

struct target {
    struct saved_sink sink; /* first, so that a drain finds the rest */
    const char *directory;
    int fd;
    gzFile gz; /* NULL: plain */
    bool failed;
    int error; /* errno */
};

static void target_failed(struct target *target)
{
    if (!target->failed)
        target->error = errno == 0 ? EIO : errno;
    target->failed = true;
}

static void write_plain(struct target *target, struct bytes bytes)
{
    while (bytes.len > 0) {
        ssize_t done = write(target->fd, bytes.at, bytes.len);
        if (done < 0 && errno == EINTR)
            continue;
        if (done <= 0) {
            target_failed(target);
            return;
        }
        bytes = bytes_make(bytes.at + done, bytes.len - (size_t)done);
    }
}

static void write_packed(struct target *target, struct bytes bytes)
{
    while (bytes.len > 0) { /* zlib counts in unsigned int */
        unsigned len = bytes.len < (1u << 30) ? (unsigned)bytes.len : 1u << 30;
        if (gzwrite(target->gz, bytes.at, len) != (int)len) {
            target_failed(target);
            return;
        }
        bytes = bytes_make(bytes.at + len, bytes.len - len);
    }
}

static void drain(struct saved_sink *sink)
{
    struct target *target = container_of(sink, struct target, sink);
    if (!target->failed && target->gz != NULL)
        write_packed(target, buf_view(&sink->to));
    else if (!target->failed)
        write_plain(target, buf_view(&sink->to));
    buf_reset(&sink->to);
}

static bool target_open(struct target *target, const char *directory, const char *name, bool packed)
{
    char *path cleanup(free_path) = text_new("%s/%s.part", directory, name);
    *target = (struct target){.sink = {.drain = drain}, .directory = directory};
    target->fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (target->fd < 0)
        return false;
    if (packed) { /* level 1: a million operations in about a second */
        int copy = fcntl(target->fd, F_DUPFD_CLOEXEC, 0);
        target->gz = copy < 0 ? NULL : gzdopen(copy, "wb1");
        if (target->gz == NULL) {
            if (copy >= 0)
                close(copy);
            close(target->fd);
            return false;
        }
    }
    return true;
}

static bool target_close(struct target *target)
{
    drain(&target->sink);
    if (target->gz != NULL && gzclose(target->gz) != Z_OK)
        target_failed(target);
    if (!target->failed && fsync(target->fd) != 0)
        target_failed(target);
    if (close(target->fd) != 0)
        target_failed(target);
    buf_deinit(&target->sink.to);
    errno = target->error;
    return !target->failed;
}

/* Moves a file that was written whole into its place. Else errno says what went wrong. */
static bool put_in_place(bool whole, const char *directory, const char *name, struct buf *error)
{
    int failure = errno;
    char *part cleanup(free_path) = text_new("%s/%s.part", directory, name);
    char *path cleanup(free_path) = text_new("%s/%s", directory, name);
    if (whole && rename(part, path) == 0)
        return true;
    buf_printf(error, "%s: cannot be written: %s\n", path, strerror(whole ? errno : failure));
    (void)unlink(part);
    return false;
}

static bool write_file(const struct outcome *outcome, const char *directory, const char *name,
                       void (*fill)(const struct outcome *, struct saved_sink *), struct buf *error)
{
    struct target target;
    bool opened = target_open(&target, directory, name, strstr(name, ".gz") != NULL);
    if (opened)
        fill(outcome, &target.sink);
    return put_in_place(opened && target_close(&target), directory, name, error);
}

bool report_journal_save(struct outcome *outcome, const char *journal, const char *directory,
                         struct buf *error)
{
    struct target target;
    struct saved_journal rows = saved_journal_of(outcome);
    if (target_open(&target, directory, journal_name, true))
        rows.sink = &target.sink;
    else
        put_in_place(false, directory, journal_name, error);
    bool read = saved_journal_convert(&rows, journal, error);
    return rows.sink != NULL &&
           put_in_place(target_close(&target), directory, journal_name, error) && read;
}

static void fill_result(const struct outcome *outcome, struct saved_sink *sink)
{
    report_result(outcome, &sink->to);
}

static void fill_junit(const struct outcome *outcome, struct saved_sink *sink)
{
    report_junit(outcome, container_of(sink, struct target, sink)->directory, &sink->to);
}

static void fill_figures(const struct outcome *outcome, struct saved_sink *sink)
{
    report_figures(outcome, &sink->to);
}

static void fill_lost(const struct outcome *outcome, struct saved_sink *sink)
{
    enum { HELD_MAX = 1 << 16 };
    for (uint32_t i = 0; i < outcome->missing.count; i++) {
        report_lost_entry(outcome, &outcome->missing.at[i], &sink->to);
        buf_append_u8(&sink->to, '\n');
        if (sink->to.len >= HELD_MAX)
            drain(sink);
    }
}

static void fill_html(const struct outcome *outcome, struct saved_sink *sink)
{
    report_html(outcome, &sink->to);
}

static void fill_scenario(const struct outcome *outcome, struct saved_sink *sink)
{
    buf_append_text(&sink->to, outcome->scenario_text);
}

static void fill_seed(const struct outcome *outcome, struct saved_sink *sink)
{
    buf_printf(&sink->to, "%" PRIu64 "\n", outcome->seed);
}

bool report_write(const struct outcome *outcome, const char *directory, struct buf *error)
{
    /* What a run can be judged by again comes first: it is the part that cannot be made anew. */
    static const struct {
        const char *name;
        void (*fill)(const struct outcome *, struct saved_sink *);
    } files[] = {
        {scenario_name, fill_scenario},      {"seed", fill_seed},
        {history_name, saved_history_write}, {events_name, saved_events_write},
        {"result.json", fill_result},        {"junit.xml", fill_junit},
        {"figures.json", fill_figures},      {REPORT_PAGE_NAME, fill_html},
    };
    if (mkdir(directory, 0755) != 0 && errno != EEXIST) {
        buf_printf(error, "%s: cannot be made: %s\n", directory, strerror(errno));
        return false;
    }
    char *journal cleanup(free_path) = text_new("%s/%s", directory, journal_name);
    char *final cleanup(free_path) = text_new("%s/%s", directory, final_name);
    if (!outcome->has_journal) {
        (void)unlink(journal); /* of an earlier run in this directory */
        (void)unlink(final);
    } else if (!write_file(outcome, directory, final_name, saved_final_state_write, error)) {
        return false;
    }
    char *lost cleanup(free_path) = text_new("%s/%s", directory, REPORT_LOST_NAME);
    (void)unlink(lost); /* likewise */
    for (size_t i = 0; i < array_len(files); i++)
        if (!write_file(outcome, directory, files[i].name, files[i].fill, error))
            return false;
    return !report_has_lost(outcome) ||
           write_file(outcome, directory, REPORT_LOST_NAME, fill_lost, error);
}

void report_print_paths(const struct outcome *outcome, const char *directory)
{
    printf("report: %s/" REPORT_PAGE_NAME "\n", directory);
    if (report_has_lost(outcome) && outcome->missing.count > 0)
        printf("missing writes: %s/" REPORT_LOST_NAME "\n", directory);
}

/* ---- Reading ---- */

static void close_gz(gzFile *file)
{
    if (*file != NULL)
        gzclose(*file);
}

struct source {
    const char *path;
    gzFile file;
    struct buf held; /* read and not yet passed on */
    uint64_t total, total_max;
    uint64_t line; /* number of that which is next */
    bool (*read)(struct saved_reader *, struct bytes, struct buf *);
};

/* Reads more; *ret_end when there is none. */
static bool source_fill(struct source *source, bool *ret_end, struct buf *error)
{
    enum { CHUNK = 1 << 16 };
    int len = gzread(source->file, buf_reserve(&source->held, CHUNK), CHUNK);
    int code = Z_OK;
    const char *text = len < 0 ? gzerror(source->file, &code) : "";
    if (len == 0 && gzerror(source->file, &code) != NULL && code == Z_BUF_ERROR)
        text = "it ends in the middle";
    if (len < 0 || code == Z_BUF_ERROR) {
        buf_printf(error, "%s:%" PRIu64 ": cannot be read: %s\n", source->path, source->line,
                   code == Z_ERRNO ? strerror(errno) : text);
        return false;
    }
    source->held.len += (size_t)len;
    source->total += (uint64_t)len;
    *ret_end = len == 0;
    if (source->held.len <= SAVED_LINE_MAX && source->total <= source->total_max)
        return true;
    buf_printf(error, "%s:%" PRIu64 ": too large\n", source->path, source->line);
    return false;
}

static bool pass_line(struct source *source, struct bytes line, struct saved_reader *reader,
                      struct buf *error)
{
    struct buf why cleanup(buf_deinit) = {0};
    if (source->read(reader, line, &why)) {
        source->line++;
        return true;
    }
    buf_printf(error, "%s:%" PRIu64 ": ", source->path, source->line);
    buf_append_bytes(error, buf_view(&why));
    buf_append_u8(error, '\n');
    return false;
}

/* Passes on all whole lines, and at the end what is left. */
static bool pass_lines(struct source *source, bool end, struct saved_reader *reader,
                       struct buf *error)
{
    struct bytes left = buf_view(&source->held);
    while (left.len > 0) {
        const uint8_t *newline = memchr(left.at, '\n', left.len);
        if (newline == NULL && !end)
            break;
        size_t len = newline == NULL ? left.len : (size_t)(newline - left.at);
        if (!pass_line(source, bytes_make(left.at, len), reader, error))
            return false;
        size_t taken = len + (newline != NULL);
        left = bytes_make(left.at + taken, left.len - taken);
    }
    if (left.len > 0 && left.at != source->held.at)
        memmove(source->held.at, left.at, left.len);
    source->held.len = left.len;
    return true;
}

static bool read_lines(const char *directory, const char *name, uint64_t total_max,
                       bool (*read)(struct saved_reader *, struct bytes, struct buf *),
                       bool (*is_whole)(const struct saved_reader *, struct buf *),
                       struct saved_reader *reader, struct buf *error)
{
    char *path cleanup(free_path) = text_new("%s/%s", directory, name);
    struct source source = {.path = path, .total_max = total_max, .line = 1, .read = read};
    gzFile file cleanup(close_gz) = gzopen(path, "rbe");
    bool end = false, good = file != NULL;
    source.file = file;
    if (!good)
        buf_printf(error, "%s: cannot be read: %s\n", path, strerror(errno));
    while (good && !end)
        good = source_fill(&source, &end, error) && pass_lines(&source, end, reader, error);
    buf_deinit(&source.held);
    struct buf why cleanup(buf_deinit) = {0};
    if (!good || is_whole(reader, &why))
        return good;
    buf_printf(error, "%s:%" PRIu64 ": %s\n", path, source.line, buf_text(&why));
    return false;
}

static bool read_journal(const struct scenario *scenario, const char *directory,
                         struct saved_journal rows, struct buf *error)
{
    struct saved_reader reader = {.journal = rows};
    uint64_t total_max;
    if (__builtin_mul_overflow(scenario->budgets.journal_bytes, (uint64_t)JOURNAL_TEXT_GROWTH_MAX,
                               &total_max))
        total_max = UINT64_MAX;
    return read_lines(directory, journal_name, total_max, saved_journal_read, saved_journal_end,
                      &reader, error);
}

bool report_journal_copy(const struct outcome *outcome, const char *from, const char *directory,
                         struct buf *error)
{
    struct target target;
    if (!outcome->has_journal)
        return true;
    bool opened = target_open(&target, directory, journal_name, true);
    const struct saved_journal rows = {.began_ns = outcome->began_ns, .sink = &target.sink};
    if (opened && !read_journal(outcome->scenario, from, rows, error))
        target_failed(&target);
    return put_in_place(opened && target_close(&target), directory, journal_name, error);
}

bool report_read(const char *directory, struct scenario *ret_scenario, struct outcome *ret,
                 struct buf *error)
{
    char *path cleanup(free_path) = text_new("%s/%s", directory, scenario_name);
    struct buf text cleanup(buf_deinit) = {0};
    struct saved_reader reader;
    scenario_init(ret_scenario);
    *ret = (struct outcome){0};
    if (!document_read_file(path, SCENARIO_FILE_MAX + 1, &text, error) ||
        !scenario_read(ret_scenario, path, buf_view(&text), error))
        return false;
    outcome_init(ret, ret_scenario);
    ret->scenario_text = bytes_copy_text(&ret->arena, buf_view(&text));
    saved_reader_init(&reader, ret);
    uint64_t operations = ret->history.count_max, values = ret->history.value_max;
    if (!read_lines(directory, events_name, UINT64_C(1) << 32, saved_event_read, saved_events_end,
                    &reader, error) ||
        !read_lines(directory, history_name, operations * 1024 + values * 24, saved_history_read,
                    saved_history_end, &reader, error))
        return false;
    random_expand(ret_scenario, ret->seed);
    char *journal cleanup(free_path) = text_new("%s/%s", directory, journal_name);
    if (ret_scenario->workload.kind != SCENARIO_EXEC || access(journal, F_OK) != 0)
        return true; /* earlier releases kept no journal */
    if (!read_lines(directory, final_name, UINT64_C(1) << 32, saved_final_state_read,
                    saved_final_state_end, &reader, error))
        return false;
    return read_journal(ret_scenario, directory, saved_journal_of(ret), error);
}
