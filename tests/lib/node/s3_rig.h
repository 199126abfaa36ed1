/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TESTS_S3_RIG_H
#define TESTS_S3_RIG_H

/* Regions in memory (core/fixture.h) whose first has a real directory for S3, with the bucket
 * "bkt". In all JSON that a test gives, ' stands for ". Results last until the test ends. */

#include "region/api/json/json.h"
#include "region/process/s3/s3_files.h"
#include "tests/lib/core/fixture.h"

struct s3_rig {
    struct fixture f;
    struct arena arena;
    char top[64];     /* a temporary directory */
    const char *root; /* top/s3 */
    struct s3_files *files;
    const char *arn; /* of the job that was started last */
    const char *describe, *arn_member;
};

/* For cmocka. */
int s3_rig_setup(void **state);
int s3_rig_teardown(void **state);

const char *rig_text(struct s3_rig *rig, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
const char *rig_quotes(struct s3_rig *rig, const char *text);
const char *rig_call(struct s3_rig *rig, const char *operation, const char *body);
/* Fails unless the text has each of the parts, which | separates, and none that begins with !. */
void rig_has(struct s3_rig *rig, const char *text, const char *parts);
void rig_expect(struct s3_rig *rig, const char *operation, const char *body, const char *parts);
/* A string member of the JSON, at any depth. */
const char *rig_member(struct s3_rig *rig, const char *json, const char *name);

/* Paths are below top/s3/bkt. rig_read undoes gzip, and fails if there is no such file. */
const char *rig_path(struct s3_rig *rig, const char *key);
void rig_write(struct s3_rig *rig, const char *key, struct bytes content);
void rig_put(struct s3_rig *rig, const char *key, const char *text);
/* Items k0, k1, ... A conditional record fails if its item exists. */
void rig_put_records(struct s3_rig *rig, const char *key, int first, int count, bool conditional);
const char *rig_read(struct s3_rig *rig, const char *key);

/* Returns the description. */
const char *rig_start(struct s3_rig *rig, const char *operation, const char *body);
const char *rig_describe(struct s3_rig *rig);
/* Performs the tasks that wait, and lets the Region answer them. False: there was none. */
bool rig_turn(struct s3_rig *rig);
/* Until the last job has ended. Returns its description. */
const char *rig_finish(struct s3_rig *rig);
const char *rig_run(struct s3_rig *rig, const char *operation, const char *body);
/* As kill -9 and a start. */
void rig_restart(struct s3_rig *rig);
/* Whether the store has no row of this tag. */
bool rig_lacks_rows(struct s3_rig *rig, uint8_t tag);

#endif
