/* SPDX-License-Identifier: Apache-2.0 */
/* `tidemark report` asks for the live report, writes its page, and prints its summary or its
 * figures. */

#include <errno.h>

#include "chaos/base/text/file.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/value.h"
#include "chaos/cli/command_table.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

static bool write_page(const char *path, const char *page)
{
    if (file_write(path, bytes_text(page)))
        return true;
    fprintf(stderr, "tidemark: %s can't be written: %s; choose another --out\n", path,
            strerror(errno));
    return false;
}

static int show(const struct invocation *invocation, json_t *answer)
{
    const char *headline = NULL, *faults, *service, *missing, *page = NULL;
    const char *path = invocation->out != NULL ? invocation->out : COMMAND_REPORT_FILE;
    const char *why = json_get_text(answer, "why_incomplete");
    json_int_t writes;
    if (json_unpack(answer, "{s:[sss], s:I, s?s, s?s}", "summary", &faults, &service, &missing,
                    "judged_writes", &writes, "html", &page, "headline", &headline) != 0)
        return terminal_refuse("the answer is no report: is this a cluster's control address?");
    if (page != NULL && !write_page(path, page))
        return EXIT_USAGE;
    if (invocation->json) {
        json_object_del(answer, "html");
        command_print(invocation, answer, NULL);
    } else {
        if (headline != NULL) /* a cluster of an earlier release has none */
            printf("%s\n", headline);
        printf("%s\n%s\n%s\nreport: %s\n", faults, service, missing, path);
        if (why != NULL)
            fprintf(stderr, "tidemark: the report is not complete: %s\n", why);
    }
    return writes > 0 ? EXIT_DONE : EXIT_UNKNOWN;
}

int report_command(struct invocation *invocation)
{
    struct buf path cleanup(buf_deinit) = {0};
    struct command_reply reply;
    const struct command_request request = {.control = invocation->request.control,
                                            .reply = &reply};
    uint64_t ago_ns = 0;
    if (invocation->since != NULL && !value_time(bytes_text(invocation->since), &ago_ns))
        return command_refuse_word("--since with a time such as 90s or 10m", invocation->since);
    buf_printf(&path, "%s?format=%s", invocation->command->route,
               invocation->json && invocation->out == NULL ? "json" : "both");
    if (invocation->since != NULL)
        buf_printf(&path, "&since=%llums", (unsigned long long)(ago_ns / 1000000));
    json_t *answer cleanup(json_release) = command_fetch(&request, "GET", buf_text(&path), "");
    if (answer == NULL)
        return reply.status == 409 ? EXIT_UNKNOWN : EXIT_USAGE;
    return show(invocation, answer);
}
