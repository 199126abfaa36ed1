/* SPDX-License-Identifier: Apache-2.0 */
#ifndef PROCESS_S3_S3_FILES_H
#define PROCESS_S3_S3_FILES_H

/* Performs the tasks of region/control/s3_task.h on the directory that stands for S3. The calls
 * wait for the disk, so a Region makes them on a thread of their own (s3_thread.h). All calls on
 * one s3_files must come from the same thread. */

#include "region/control/s3_task.h"

struct s3_files;

/* root: the directory; borrowed. It need not exist. */
struct s3_files *s3_files_new(const char *root);
/* Removes the files that are not whole. */
void s3_files_free(struct s3_files *files);
void s3_files_perform(struct s3_files *files, struct s3_task *task);

#endif
