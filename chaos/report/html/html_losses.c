/* SPDX-License-Identifier: Apache-2.0 */
/* The missing writes of a built-in workload: what was acknowledged where and when, and with which
 * Region it went or which write overwrote it. */

#include <inttypes.h>

#include "chaos/report/html/page.h"

/* Three cells. */
static void put_write(struct page *page, const struct history_op *op)
{
    page_put(page, "<td>%s</td><td class=\"nowrap\">%s</td>",
             op->kind == HISTORY_DELETE ? "delete" : text_phrase("%" PRIu64, op->written).text,
             page_region(page, op->region));
    page_number(page, page_moment(page, op->return_ns).text);
}

static void put_losses(struct page *page, enum rpo_class class, const char *heading)
{
    const struct rpo_losses *losses = &page->outcome->losses;
    uint32_t count = 0;
    for (uint32_t i = 0; i < losses->count; i++) {
        const struct history_op *op = &page->outcome->history.ops[losses->at[i].op];
        if (losses->at[i].class != class || ++count > page->rows_max)
            continue;
        if (count == 1) {
            page_put(page, "<h2 id=\"%s\">%s</h2>\n<div class=\"missing\">",
                     class == RPO_OTHER ? "missing" : "lost", heading);
            page_table(page, heading, "Item", "Value", "In", "#Acknowledged", "#Age at the loss",
                       NULL);
        }
        page_put(page, "<tr><th scope=\"row\">%" PRIu32 "</th>", op->key);
        put_write(page, op);
        page_numbers(page, text_duration(losses->at[i].age_ns).text, NULL);
    }
    page_put(page, count > 0 ? "</tbody></table></div></div>\n" : "");
    page_cut(page, "missing writes", page_shown(page, count), count);
}

void page_lost_writes(struct page *page)
{
    put_losses(page, RPO_OTHER, "Missing without a reason");
    put_losses(page, RPO_UNREPLICATED, "Lost with a Region");
}

void page_lost_updates(struct page *page)
{
    const struct history_op *ops = page->outcome->history.ops;
    const struct chain_forks *forks = &page->outcome->forks;
    if (forks->count == 0)
        return;
    page_fold(page, "losses", "Overwritten writes", false);
    page_table(page, "Each write, and the write that overwrote it", "Item", "Value", "In",
               "#Acknowledged", "By value", "In", "#Acknowledged", "Both began from", NULL);
    for (uint32_t i = 0; i < page_shown(page, forks->count); i++) {
        const struct chain_fork *fork = &forks->at[i];
        page_put(page, "<tr><th scope=\"row\">%" PRIu32 "%s</th>", ops[fork->loser].key,
                 fork->open ? ", or another write" : "");
        put_write(page, &ops[fork->loser]);
        put_write(page, &ops[fork->rival]);
        page_put(page, "<td>%s</td></tr>\n",
                 fork->late ? "it came too late"
                 : fork->base == CHAIN_ABSENT
                     ? "no item"
                     : text_phrase("%" PRIu64, ops[fork->base].written).text);
    }
    page_table_end(page);
    page_cut(page, "overwritten and late writes", page_shown(page, forks->count), forks->count);
    page_fold_end(page);
}
