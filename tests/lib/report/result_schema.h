/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TESTS_RESULT_SCHEMA_H
#define TESTS_RESULT_SCHEMA_H

#include "chaos/report/files/result.h"
#include "conflict/base/bytes.h"

/* Appends the JSON Schema of result.json. */
void report_result_schema(struct buf *to);

#endif
