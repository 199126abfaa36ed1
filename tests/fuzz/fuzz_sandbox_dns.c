/* SPDX-License-Identifier: Apache-2.0 */
/* DNS queries from arbitrary bytes. A name is fit for a report, and a response fits in a datagram,
 * repeats its question, and is never taken for a query. */

#include "chaos/cluster/aws_names.h"
#include "chaos/sandbox/dns.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf response cleanup(buf_deinit) = {0};
    struct dns_query query, again;
    if (!dns_decode(bytes_make(data, size), &query))
        return 0;
    check(query.name[strspn(query.name, "abcdefghijklmnopqrstuvwxyz0123456789-_.?")] == 0);
    uint16_t region = aws_names_find(bytes_text(query.name)).region;
    dns_encode(&query, (struct dns_result){region != REGION_ID_NONE, region}, &response);
    check(response.len <= DNS_MESSAGE_MAX);
    check(!dns_decode(buf_view(&response), &again));
    response.at[2] = 0;
    check(dns_decode(buf_view(&response), &again));
    check(strcmp(again.name, query.name) == 0);
    check(again.type == query.type);
    return 0;
}
