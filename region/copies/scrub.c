/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the members page by page, while writes go on. Each member applies its log up to the same
 * group, hashes one page from the same key, and goes on without waiting for the others. Equal
 * copies end the page at the same key, so the majority tells where the next begins.
 *
 * A minority is rebuilt only after the last page. Before that, the source of its rows might be a
 * copy that differs on a later page. */

#include <inttypes.h>

#include "conflict/base/plant.h"
#include "region/copies/copies_internal.h"

enum { ALL_MEMBERS = (1 << COPIES_MEMBERS) - 1 };

static uint32_t count_of(uint32_t members)
{
    uint32_t count = 0;
    for (; members != 0; members >>= 1)
        count += members & 1;
    return count;
}

static uint32_t available(const struct copies *copies)
{
    uint32_t members = 0;
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++) {
        const struct copy *copy = &copies->members[i];
        members |= copy_is_whole(copy) && !copy_is_stopped(copies, copy) ? copy_bit(copy) : 0;
    }
    return members;
}

/* A member that has missed a page is not asked again. */
static void begin_page(struct copies *copies, struct bytes cursor)
{
    struct scrub *scrub = &copies->scrub;
    buf_reset(&scrub->cursor);
    buf_append_bytes(&scrub->cursor, cursor);
    scrub->page++;
    scrub->at = copies->committed;
    scrub->asked = scrub->answered & available(copies);
    scrub->answered = 0;
    scrub->result.stopped |= copies->stopped;
}

void scrub_take_page(struct scrub *scrub, const struct copy *copy)
{
    if (!(scrub->asked & copy_bit(copy)) || copy->scrub_page != scrub->page)
        return;
    struct scrub_page *page = &scrub->pages[copy->index];
    page->hash = copy->task.hash;
    page->row_count = copy->task.row_count;
    buf_reset(&page->next);
    buf_append_bytes(&page->next, buf_view(&copy->task.cursor));
    scrub->asked &= ~copy_bit(copy);
    scrub->answered |= copy_bit(copy);
}

static uint32_t members_with(const struct scrub *scrub, const struct scrub_page *page)
{
    uint32_t members = 0;
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++)
        if (scrub->pages[i].hash == page->hash &&
            bytes_equal(buf_view(&scrub->pages[i].next), buf_view(&page->next)))
            members |= 1u << i;
    return members & scrub->answered;
}

static const struct scrub_page *find_majority(const struct scrub *scrub)
{
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++) {
        uint32_t count = count_of(members_with(scrub, &scrub->pages[i]));
        if (count >= COPIES_QUORUM && 2 * count > count_of(scrub->answered))
            return &scrub->pages[i];
    }
    return NULL;
}

static void end_scrub(struct copies *copies)
{
    struct scrub *scrub = &copies->scrub;
    struct scrub_result *result = &scrub->result;
    result->decided = result->agreed != 0;
    for (uint32_t i = 0; i < COPIES_MEMBERS && result->decided; i++)
        if (result->differed & 1u << i)
            autoadmin_condemn(copies, &copies->members[i], "its rows differ from the majority's");
    trace_emit(&copies->config.trace, result->decided ? TRACE_DEBUG : TRACE_ERROR,
               "copies: a scrub has %s after %" PRIu64 " rows",
               result->decided ? "ended" : "found no majority", result->rows);
    scrub->last = *result;
    scrub->running = false;
    scrub->due_ns = copies->now_ns + copies->config.scrub_ns;
}

static void end_page(struct copies *copies)
{
    struct scrub *scrub = &copies->scrub;
    const struct scrub_page *page = find_majority(scrub);
    if (!page) {
        scrub->result.agreed = 0;
        end_scrub(copies);
        return;
    }
    if (!planted(PLANT_SCRUB_SKIPS_PAGE) || page->next.len > 0) {
        scrub->result.agreed &= members_with(scrub, page);
        scrub->result.differed |= scrub->answered & ~members_with(scrub, page);
    }
    scrub->result.rows += page->row_count;
    if (page->next.len > 0)
        begin_page(copies, buf_view(&page->next));
    else
        end_scrub(copies);
}

void scrub_step(struct copies *copies)
{
    struct scrub *scrub = &copies->scrub;
    scrub->wanted |=
        !scrub->running && copies->config.scrub_ns > 0 && copies->now_ns >= scrub->due_ns;
    scrub->asked &= available(copies);
    scrub->result.stopped |= copies->stopped;
    while (scrub->asked == 0 && (scrub->running || scrub->wanted)) {
        if (scrub->running) {
            end_page(copies);
            continue;
        }
        scrub->running = true;
        scrub->wanted = false;
        scrub->answered = ALL_MEMBERS;
        scrub->result = (struct scrub_result){scrub->last.number + 1, .agreed = ALL_MEMBERS};
        begin_page(copies, BYTES_NONE);
    }
}
