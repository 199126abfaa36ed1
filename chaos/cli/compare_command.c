/* SPDX-License-Identifier: Apache-2.0 */
/* `tidemark compare` shows saved runs and drills in one table. */

#include "chaos/cli/command_table.h"
#include "chaos/drill/summary/comparison.h"
#include "conflict/base/alloc.h"

int compare_command(struct invocation *invocation)
{
    const struct option_words *words = &invocation->words;
    struct buf error cleanup(buf_deinit) = {0};
    if (words->count < 3)
        return terminal_refuse(REFUSAL_BAD_USAGE,
                               "compare takes the folders of two or more drills or runs");
    if (!publish_prepare(&invocation->publish))
        return EXIT_USAGE;
    struct compared compared cleanup(compared_deinit);
    const struct comparison *comparison = &compared.comparison;
    if (!compare_folders(words->at + 1, (uint32_t)words->count - 1, invocation->publish.title,
                         &error, &compared))
        return terminal_refuse(REFUSAL_BAD_FILE, "%s", buf_text(&error));
    comparison_print(comparison, invocation->json);
    bool written =
        comparison_publish(comparison, &invocation->publish) &&
        (invocation->out == NULL || comparison_write(comparison, comparison_page, invocation->out));
    return written ? EXIT_DONE : EXIT_USAGE;
}
