/* SPDX-License-Identifier: Apache-2.0 */
/* Any text as a file of access patterns, and each of its lines as a Region's sighting. Every row
 * that is read gets a verdict. */

#include "chaos/tables/access/survey.h"
#include "chaos/tables/access/verdict.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct access_patterns patterns cleanup(patterns_deinit) = {0};
    struct buf text cleanup(buf_deinit) = {0};
    json_t *keys cleanup(json_release) =
        json_pack("[{s:s, s:[s], s:[s]}, {s:s, s:s, s:[s, s]}]", "table", "shop", "partition", "id",
                  "sort", "at", "table", "shop", "index", "gsi1", "partition", "a", "b");
    bool read = patterns_read("f", bytes_make(data, size), &patterns, &text);
    check(read == (text.len == 0));
    for (int with_keys = 0; read && with_keys < 2; with_keys++) {
        json_t *verdict cleanup(json_release) =
            verdict_of_patterns(&patterns, with_keys ? keys : NULL);
        check(json_array_size(json_object_get(verdict, "patterns")) == patterns.count);
    }
    struct survey *survey = survey_new();
    for (size_t start = 0, end = 0; end < size; end++) {
        if (data[end] == '\n') {
            survey_take(survey, "eu-west-1", bytes_make(data + start, end - start));
            start = end + 1;
        }
    }
    json_t *report cleanup(json_release) = survey_report(survey, 1);
    survey_write_markdown(report, &text);
    survey_free(survey);
    return 0;
}
