/* SPDX-License-Identifier: Apache-2.0 */
/* See epoch_file.h. The file is overwritten in place, within one sector:
 *
 *   format 1 | epoch 8 | writes 8 | boot 8 | CRC-32C 4 */

#include "region/process/base/epoch_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <unistd.h>

#include "conflict/base/alloc.h"
#include "conflict/base/crc32c.h"
#include "conflict/base/hash.h"
#include "conflict/base/list.h"
#include "region/store/keyspace.h"

enum { FORMAT = 1, ENCODED_LEN = 29, READ_BYTES_MAX = 64 };

struct epoch_file {
    struct store outer, *inner;
    int descriptor;
    struct epoch_file_state state;
    struct buf batch, scratch;
};

void epoch_file_encode(const struct epoch_file_state *state, struct buf *to)
{
    buf_reset(to);
    buf_append_u8(to, FORMAT);
    buf_append_be64(to, state->epoch);
    buf_append_be64(to, state->writes);
    buf_append_be64(to, state->boot);
    buf_append_be32(to, crc32c(0, buf_view(to)));
}

bool epoch_file_decode(struct bytes from, struct epoch_file_state *ret)
{
    struct epoch_file_state state;
    struct bytes rest = from;
    uint8_t format;
    uint32_t crc;
    if (!bytes_take_u8(&rest, &format) || format != FORMAT ||
        !bytes_take_be64(&rest, &state.epoch) || state.epoch > VERSION_EPOCH_MAX ||
        !bytes_take_be64(&rest, &state.writes) || !bytes_take_be64(&rest, &state.boot) ||
        !bytes_take_be32(&rest, &crc) || rest.len > 0 ||
        crc != crc32c(0, bytes_make(from.at, from.len - sizeof(crc))))
        return false;
    *ret = state;
    return true;
}

/* Where the kernel tells no boot id, all boots look the same. */
uint64_t epoch_file_boot(void)
{
    char id[READ_BYTES_MAX];
    int descriptor = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
    if (descriptor < 0)
        return 1;
    ssize_t len = read(descriptor, id, sizeof(id));
    close(descriptor);
    return len > 0 ? XXH64(id, (size_t)len, 0) | 1 : 1;
}

static bool save(struct epoch_file *file, const struct epoch_file_state *state, bool sync)
{
    struct buf *encoded = &file->scratch;
    epoch_file_encode(state, encoded);
    errno = ENOSPC; /* a short write sets none */
    return pwrite(file->descriptor, encoded->at, encoded->len, 0) == (ssize_t)encoded->len &&
           (!sync || fdatasync(file->descriptor) == 0);
}

/* ---- The store ---- */

static struct epoch_file *file_of(struct store *store)
{
    return container_of(store, struct epoch_file, outer);
}

static enum store_outcome read_inner(struct store *store, const struct store_read *read,
                                     struct store_rows *ret)
{
    struct store *inner = file_of(store)->inner;
    return inner->ops->read(inner, read, ret);
}

static enum store_outcome write_counted(struct store *store, struct bytes batch, bool sync)
{
    static const uint8_t key = KEYSPACE_WRITES;
    struct epoch_file *file = file_of(store);
    struct epoch_file_state raised = file->state;
    raised.epoch = region_meta_epoch_in(batch);
    if (raised.epoch > file->state.epoch) {
        if (!save(file, &raised, true))
            return errno == ENOSPC || errno == EDQUOT || errno == EFBIG ? STORE_FULL : STORE_FAILED;
        file->state = raised;
    }
    buf_reset(&file->scratch);
    buf_append_u8(&file->scratch, FORMAT);
    buf_append_be64(&file->scratch, file->state.writes + 1);
    buf_reset(&file->batch);
    buf_append_bytes(&file->batch, batch);
    store_batch_put(&file->batch, bytes_make(&key, 1), buf_view(&file->scratch));
    enum store_outcome outcome = file->inner->ops->write(file->inner, buf_view(&file->batch), sync);
    if (outcome != STORE_OK)
        return outcome;
    file->state.writes++;
    /* The batch cannot be refused any more. If this fails, the next write tries again. */
    (void)save(file, &file->state, false);
    return STORE_OK;
}

static void file_free(struct epoch_file *file)
{
    if (file->descriptor >= 0)
        close(file->descriptor);
    file->inner->ops->free(file->inner);
    buf_deinit(&file->batch);
    buf_deinit(&file->scratch);
    free(file);
}

static void close_counted(struct store *store)
{
    struct epoch_file *file = file_of(store);
    file->state.boot = 0;
    (void)save(file, &file->state, true); /* a failure costs a new epoch at most */
    file_free(file);
}

static void flush_inner(struct store *store)
{
    struct store *inner = file_of(store)->inner;
    if (inner->ops->flush)
        inner->ops->flush(inner);
}

static const struct store_ops counted_ops = {read_inner, write_counted, close_counted, flush_inner};

/* ---- The start ---- */

static struct bytes read_row(struct store *store, uint8_t tag)
{
    struct store_rows rows;
    const struct store_read read = {.begin = bytes_make(&tag, 1)};
    bool found = store->ops->read(store, &read, &rows) == STORE_OK && rows.count > 0;
    return found ? rows.at[0].value : BYTES_NONE;
}

static uint64_t stored_writes(struct store *store)
{
    struct bytes row = read_row(store, KEYSPACE_WRITES);
    uint8_t format;
    uint64_t writes;
    return bytes_take_u8(&row, &format) && format == FORMAT && bytes_take_be64(&row, &writes)
               ? writes
               : 0;
}

static bool sync_directory_of(const char *path)
{
    char *copy = xstrdup(path);
    int directory = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    free(copy);
    if (directory < 0)
        return false;
    bool synced = fsync(directory) == 0 || errno == EINVAL; /* not every file system can */
    close(directory);
    return synced;
}

static bool load(struct epoch_file *file, const char *path, uint64_t boot, bool sync,
                 struct epoch_file_findings *ret)
{
    struct epoch_file_state *state = &file->state;
    uint8_t content[READ_BYTES_MAX];
    ssize_t len = read(file->descriptor, content, sizeof(content));
    if (len < 0)
        return false;
    if (len > ENCODED_LEN) {
        errno = EFBIG; /* some other file, which must not be overwritten */
        return false;
    }
    bool damaged = len > 0 && !epoch_file_decode(bytes_make(content, (size_t)len), state);
    uint64_t writes = stored_writes(file->inner);
    bool rewound = damaged || writes < state->writes || (state->boot != 0 && state->boot != boot);
    /* The file stays ahead of a rewound store, in case this process ends before it writes. */
    if (state->writes <= writes)
        state->writes = writes + rewound;
    struct region_meta meta;
    if (region_meta_decode(read_row(file->inner, KEYSPACE_META), &meta) &&
        meta.epoch > state->epoch)
        state->epoch = meta.epoch;
    state->boot = sync ? 0 : boot;
    if (!save(file, state, true) || (len == 0 && !sync_directory_of(path)))
        return false;
    *ret = (struct epoch_file_findings){state->epoch, rewound};
    return true;
}

struct store *epoch_file_take_store(struct store *store, const char *path, uint64_t boot, bool sync,
                                    struct epoch_file_findings *ret)
{
    struct epoch_file *file = xmalloc(sizeof(*file));
    *file = (struct epoch_file){.outer = {&counted_ops},
                                .inner = store,
                                .descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644)};
    if (file->descriptor >= 0 && load(file, path, boot, sync, ret))
        return &file->outer;
    int reason = errno;
    file_free(file);
    errno = reason;
    return NULL;
}
