/* SPDX-License-Identifier: Apache-2.0 */

#include "region/process/s3/s3_files.h"

#include "conflict/base/alloc.h"
#include "region/process/s3/s3_session.h"

struct s3_files {
    const char *root;
    struct list sessions;
};

struct s3_files *s3_files_new(const char *root)
{
    struct s3_files *files = xcalloc(1, sizeof(*files));
    files->root = root;
    list_init(&files->sessions);
    return files;
}

static void session_free(struct s3_session *session)
{
    list_remove(&session->link);
    s3_input_close(&session->input);
    s3_output_close(&session->output);
    json_release(&session->settings);
    arena_deinit(&session->arena);
    buf_deinit(&session->failure.message);
    free(session);
}

void s3_files_free(struct s3_files *files)
{
    list_each(link, spare, &files->sessions)
    {
        session_free(container_of(link, struct s3_session, link));
    }
    free(files);
}

static struct s3_session *get_session(struct s3_files *files, const struct s3_job_row *job)
{
    list_each(link, spare, &files->sessions)
    {
        struct s3_session *session = container_of(link, struct s3_session, link);
        if (session->number == job->number)
            return session;
    }
    struct s3_session *session = xcalloc(1, sizeof(*session));
    session->number = job->number;
    session->root = files->root;
    session->settings = json_read(NULL, job->settings);
    session->input.bucket = session->input.file = session->output.bucket = -1;
    arena_init(&session->arena);
    list_append(&files->sessions, &session->link);
    return session;
}

struct bytes s3_setting(const struct s3_session *session, const char *owner, const char *name)
{
    const json_t *object = owner ? json_object_get(session->settings, owner) : session->settings;
    const json_t *text = json_object_get(object, name);
    return json_is_string(text) ? json_text(text) : bytes_literal("");
}

static bool perform(struct s3_session *session, struct s3_task *task)
{
    if (!session->settings)
        return s3_fail(&session->failure, "InternalServerError", "The job's row is damaged");
    if (task->kind == S3_TASK_READ)
        return s3_input_read(session, task);
    return task->kind == S3_TASK_WRITE ? s3_output_write(session, task)
                                       : s3_output_finish(session, task);
}

void s3_files_perform(struct s3_files *files, struct s3_task *task)
{
    struct s3_session *session = get_session(files, task->job);
    if (task->kind == S3_TASK_CLOSE) {
        session_free(session);
        return;
    }
    session->failure.code = NULL;
    buf_reset(&session->failure.message);
    if (task->job->kind == S3_BULK_PUT && task->kind != S3_TASK_READ)
        buf_append_text(&session->failure.message, "Manifest is not available. ");
    if (perform(session, task))
        return;
    check(session->failure.code != NULL);
    task->failure_code = session->failure.code;
    task->failure_message = bytes_copy_text(&task->arena, buf_view(&session->failure.message));
}
