/* SPDX-License-Identifier: Apache-2.0 */
#ifndef PROCESS_S3_S3_THREAD_H
#define PROCESS_S3_S3_THREAD_H

/* The thread that reads and writes the files of exports, imports and bulk puts, so that neither
 * the disk nor compression nor parsing holds up the loop. It takes the tasks in turn. */

#include "net/loop.h"
#include "region/control/s3_task.h"

struct s3_thread;

struct s3_thread_config {
    struct loop *loop;
    const char *root;                                  /* the directory; borrowed */
    void (*done)(void *context, struct s3_task *task); /* called on the loop */
    void *context;
};

struct s3_thread *s3_thread_new(const struct s3_thread_config *config);
/* Waits for the task that is being performed. Other tasks are dropped. Takes NULL. */
void s3_thread_free(struct s3_thread *thread);
void s3_thread_add(struct s3_thread *thread, struct s3_task *task);

#endif
