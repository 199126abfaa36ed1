/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/cli/command_report.h"

#include "chaos/base/text/json_get.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static bool write_page(const char *path, const char *page)
{
    FILE *file = fopen(path, "we");
    bool written = file != NULL && fputs(page, file) >= 0;
    if (file != NULL && fclose(file) == 0 && written)
        return true;
    fprintf(stderr, "tidemark: %s can't be written: %s; choose another --out\n", path,
            strerror(errno));
    return false;
}

int command_report(const struct command_options *options, int status, json_t *answer)
{
    const char *headline = NULL, *faults, *service, *missing, *page = NULL;
    const char *path = options->out != NULL ? options->out : COMMAND_REPORT_FILE;
    const char *why = json_get_text(answer, "why_incomplete");
    json_int_t writes;
    if (status != 200 || answer == NULL)
        return status == 409 ? EXIT_UNKNOWN : EXIT_USAGE;
    if (json_unpack(answer, "{s:[sss], s:I, s?s, s?s}", "summary", &faults, &service, &missing,
                    "judged_writes", &writes, "html", &page, "headline", &headline) != 0) {
        fputs("tidemark: the answer is no report: is this a cluster's control address?\n", stderr);
        return EXIT_USAGE;
    }
    if (page != NULL && !write_page(path, page))
        return EXIT_USAGE;
    if (options->json) {
        json_object_del(answer, "html");
        json_dumpf(answer, stdout, JSON_INDENT(2) | JSON_REAL_PRECISION(15));
        fputc('\n', stdout);
    } else {
        if (headline != NULL) /* a cluster of an earlier release has none */
            printf("%s\n", headline);
        printf("%s\n%s\n%s\nreport: %s\n", faults, service, missing, path);
        if (why != NULL)
            fprintf(stderr, "tidemark: the report is not complete: %s\n", why);
    }
    return writes > 0 ? EXIT_DONE : EXIT_UNKNOWN;
}
