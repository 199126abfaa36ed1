/* SPDX-License-Identifier: Apache-2.0 */
/* Pages of the ledger or of items. One page takes up to two thousand reads. LevelDB answers them at
 * once. A store across a network must not hold up the loop for so many round trips, so there the
 * request waits while its page is made in passes (store_recall.h). */

#include "conflict/base/alloc.h"
#include "region/process/admin/admin.h"
#include "region/process/store/store_recall.h"

static void respond(struct exchange *exchange, struct admin_refusal refusal, const struct buf *body)
{
    if (refusal.text)
        admin_respond_error(exchange, refusal.status, refusal.text);
    else
        admin_respond(exchange, 200,
                      bytes_is(exchange_request(exchange)->method, "PUT")
                          ? "application/octet-stream"
                          : "application/json",
                      body);
}

void admin_page_begin(struct admin *admin, struct exchange *exchange, admin_page_writer *write)
{
    struct admin_pages *pages = &admin->pages;
    struct buf body cleanup(buf_deinit) = {0};
    if (!admin->readers)
        respond(exchange, write(admin, admin->store, exchange_request(exchange), &body), &body);
    else if (pages->count == ADMIN_PAGES_MAX)
        admin_respond_error(exchange, 503, "too many pages are being read: try again");
    else
        pages->at[pages->count++] =
            (struct admin_waiting_page){exchange, write, store_recall_new(admin->readers)};
}

/* Makes a pass, if its answers are there. Returns whether the request is finished. */
static bool advance(const struct admin *admin, const struct admin_waiting_page *page)
{
    if (store_recall_waits(page->recall))
        return false;
    if (exchange_gone(page->exchange)) {
        exchange_abort(page->exchange);
        return true;
    }
    struct buf body cleanup(buf_deinit) = {0};
    struct admin_refusal refusal = page->write(admin, store_recall_store(page->recall),
                                               exchange_request(page->exchange), &body);
    if (store_recall_waits(page->recall))
        return false;
    respond(page->exchange, refusal, &body);
    return true;
}

void admin_pages_after_round(struct admin *admin)
{
    struct admin_pages *pages = &admin->pages;
    if (pages->count == 0)
        return;
    for (uint32_t i = 0; i < pages->count;) {
        if (!advance(admin, &pages->at[i])) {
            i++;
            continue;
        }
        store_recall_free(pages->at[i].recall);
        pages->at[i] = pages->at[--pages->count];
    }
    admin->readers->ops->send(admin->readers);
}

void admin_pages_abort(struct admin *admin)
{
    for (uint32_t i = 0; i < admin->pages.count; i++) {
        exchange_abort(admin->pages.at[i].exchange);
        store_recall_free(admin->pages.at[i].recall);
    }
    admin->pages.count = 0;
}
