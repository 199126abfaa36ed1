/* SPDX-License-Identifier: Apache-2.0 */
/* `tidemark merge` gives one verdict for the shards of a campaign or a search. */

#include "chaos/cli/command_table.h"
#include "chaos/sim/search/seeds.h"

int merge_command(struct invocation *invocation)
{
    if (invocation->words.count != 2 || *invocation->words.at[1] == 0)
        return terminal_refuse(REFUSAL_BAD_USAGE,
                               "merge takes one directory, which holds the shards at any depth");
    if (invocation->out != NULL && *invocation->out == 0)
        return terminal_refuse(REFUSAL_BAD_VALUE, "--out: expected a directory");
    if (!publish_prepare(&invocation->publish))
        return EXIT_USAGE;
    if (explore_has_shards(invocation->words.at[1]))
        return explore_merge(invocation->words.at[1], invocation->out,
                             invocation->explore.write_accept, &invocation->publish,
                             invocation->json);
    if (invocation->explore.write_accept != NULL)
        return terminal_refuse(REFUSAL_CONFLICTING_OPTIONS,
                               "--write-accept is for the shards of `tidemark explore`");
    const struct merge_options merge = {.out = invocation->out,
                                        .simulate = invocation->limit,
                                        .json = invocation->json,
                                        .publish = invocation->publish,
                                        .play = seeds_play};
    return merge_run(invocation->words.at[1], &merge);
}
