/* SPDX-License-Identifier: Apache-2.0 */
/* A connection serves one call at a time, and begins the next when the last answer has left. It is
 * never closed for being idle, and it outlives a reset: JavaScript's clients hang on a pooled
 * socket that the server has closed. If its client leaves, a write still reaches the cache. The
 * calls of a paused Region wait in the front door, so that the journal has their true times. For
 * the same reason a row begins when its frame has come, and no answer waits for DAX's rereading. */

#include "chaos/aws/dax/signature.h"
#include "chaos/cluster/status/status.h"
#include "chaos/front_door/door_guest.h"
#include "net/loop.h"
#include "net/tcp.h"
#include "net/tls/tls.h"
#include "region/api/harness/door_word.h"
#include "region/api/shape/large_json.h"

enum { SMALL_BYTES = 64 * 1024 }; /* an idle connection keeps no more memory than this */
enum { HUNG_NS = 1000000000 }; /* a question of DAX's own that takes so long has stalled its call */

struct connection {
    struct list link;
    struct dax_node *node; /* NULL once it only waits for libuv */
    struct tcp tcp;
    struct tls tls;
    bool shaken, filling, gone;
    bool recorded;    /* reports know of the present call */
    uint64_t hung_ns; /* of a question of DAX's own: from then on it has stalled the call */
    uint64_t first_ns, last_ns; /* when the first and the last bytes that are not taken came */
    char peer[64];
    uint64_t number; /* among the front door's connections */
    struct buf in;
    size_t taken, held_bytes;
    struct dax_framer framer;
    struct dax_signature *signature;
    struct dax_call call;
    struct door_guest guest;
};

static struct connection *connection_of(struct tcp *tcp)
{
    return container_of(tcp, struct connection, tcp);
}

static bool is_waiting(const struct connection *connection)
{
    return connection->guest.client.exchange != NULL;
}

/* ---- The end ---- */

static void end(struct connection *connection)
{
    if (connection->node != NULL) {
        struct dax_cluster *cluster = steal(&connection->node)->cluster;
        inner_client_cancel(&connection->guest.client);
        if (connection->tcp.reset || connection->call.answer.len > 0)
            door_guest_untold(cluster->region->door, connection->number);
        list_remove(&connection->link);
        cluster->connection_count--;
        cluster->held_bytes -= connection->held_bytes;
    }
    tcp_close(&connection->tcp);
    if (!connection->gone)
        return;
    if (connection->tls.ssl != NULL)
        tls_deinit(&connection->tls);
    dax_signature_free(connection->signature);
    dax_call_deinit(&connection->call);
    buf_deinit(&connection->in);
    free(connection);
}

/* Whether a call of the client waits for a question of DAX's own, and so has no row yet. */
static bool is_held_up(const struct connection *connection)
{
    return connection->guest.kind == GUEST_OWN &&
           (connection->call.stage == DAX_DESCRIBING ||
            (connection->call.stage == DAX_REREADING && connection->in.len > connection->taken));
}

static void note_wait(const struct connection *connection, bool failed)
{
    if (failed || uv_hrtime() >= connection->hung_ns)
        dax_note_unseen(connection->node->cluster->region,
                        "a call waited or failed while DAX asked its Region for keys or items");
}

static void on_gone(struct tcp *tcp)
{
    struct connection *connection = connection_of(tcp);
    if (connection->node != NULL && is_held_up(connection))
        note_wait(connection, true);
    inner_client_leave(&connection->guest.client);
    connection->gone = true;
    if (!is_waiting(connection))
        end(connection);
}

static void on_failed(struct tcp *tcp, const char *reason)
{
    (void)reason;
    tcp_close(tcp);
}

/* ---- Calls ---- */

void dax_note_waits(struct dax_cluster *cluster)
{
    list_each_of(const struct connection, connection, &cluster->connections)
        if (is_waiting(connection) && is_held_up(connection))
            note_wait(connection, false);
}

static bool is_success(const struct buf *answer)
{
    return answer->len == 0 || answer->at[0] == DAX_SUCCESS;
}

static bool exists_elsewhere(const struct aws_region *region, struct bytes name)
{
    cluster_each(process, region->cluster)
        if (process != region->process && process->last_status != NULL)
            status_each(table, process->last_status->tables)
                if (bytes_is(name, table->name))
                    return true;
    return false;
}

/* Whether the error is the program's own mistake. A missing table may be a replica that is gone. */
static bool is_mistake(const struct connection *connection, struct bytes body)
{
    const struct dax_request *request = &connection->call.request;
    json_t *error cleanup(json_release) = large_json_read_answer(body);
    const char *type = json_get_text_or(error, "__type", "");
    if (strstr(type, "#ResourceNotFound") != NULL)
        return !exists_elsewhere(connection->node->cluster->region,
                                 dax_table_name(request->targets[request->count - 1].table));
    return strstr(type, "#Validation") != NULL;
}

static void step(struct connection *connection, struct dax_reply reply)
{
    uint64_t now_ms = aws_now_ms(connection->node->cluster->region);
    dax_call_step(&connection->call, reply, now_ms);
}

/* The cache learns of a write at once. A hit that came between would count as stale. */
static void on_reply(struct inner_client *client, int status, const struct http_header *headers,
                     uint32_t header_count, struct bytes body)
{
    struct connection *connection = container_of(client, struct connection, guest.client);
    bool held_up = is_held_up(connection);
    step(connection, (struct dax_reply){status, body, connection->guest.tail});
    bool injected = false;
    for (uint32_t i = 0; i < header_count; i++)
        injected |= bytes_is(headers[i].name, INJECTED_HEADER);
    bool failed = connection->guest.kind == GUEST_OWN && status != 200 &&
                  !is_success(&connection->call.answer) &&
                  (injected || !is_mistake(connection, body));
    if (held_up)
        note_wait(connection, failed);
    connection->recorded |= failed;
    /* To client.block, a call after one that it has dropped comes on a new connection. */
    if (status == 0)
        connection->number = door_guest_number(connection->node->cluster->region->door);
    if (connection->gone) {
        buf_reset(&connection->call.answer); /* the door knows that the client has left */
        end(connection);
    } else if (!connection->tcp.closing && !connection->filling) {
        tcp_wake(&connection->tcp);
    }
}

static void go_on(struct connection *connection)
{
    struct dax_call *call = &connection->call;
    const struct dax_cluster *cluster = connection->node->cluster;
    if (call->stage == DAX_DECODED) {
        if (dax_signature_allows(connection->signature, cluster, &call->request, &call->answer))
            step(connection, (struct dax_reply){0});
        else
            call->stage = DAX_ANSWERED;
        return;
    }
    /* Clients ask for known keys again each minute. That wait would be in no report. */
    if (call->stage == DAX_DESCRIBING && !call->request.lacks_schema &&
        (cluster->region->paused ||
         door_is_blocked(cluster->region->door, cluster->region->process))) {
        step(connection, (struct dax_reply){0});
        return;
    }
    struct door_guest *guest = &connection->guest;
    guest->kind = call->stage == DAX_HITTING  ? GUEST_HIT
                  : call->stage == DAX_ASKING ? GUEST_PROGRAM
                                              : GUEST_OWN;
    guest->client.connection = guest->kind == GUEST_OWN ? 0 : connection->number;
    connection->recorded |= guest->kind != GUEST_OWN;
    if (guest->kind == GUEST_OWN)
        connection->hung_ns = cluster->region->paused ? 0 : uv_hrtime() + HUNG_NS;
    door_enter(cluster->region->door, guest, call->operation, buf_view(&call->question));
}

/* A client connects to what this says, so it gets the address that it has reached. */
static void put_nodes(struct connection *connection, struct buf *to)
{
    enum { ID, HOST, ADDRESS, PORT, ROLE, ZONE, SESSION, MEMBERS, LEADER = 1, REPLICA = 2 };
    const struct dax_cluster *cluster = connection->node->cluster;
    struct sockaddr_storage own = {.ss_family = AF_INET};
    struct address address;
    (void)uv_tcp_getsockname(&connection->tcp.handle, (struct sockaddr *)&own, &(int){sizeof(own)});
    address_from_socket(&own, &address);
    const struct in6_addr *six = &((struct sockaddr_in6 *)&own)->sin6_addr;
    struct bytes raw = own.ss_family == AF_INET
                           ? bytes_make(&((struct sockaddr_in *)&own)->sin_addr, 4)
                       : IN6_IS_ADDR_V4MAPPED(six) ? bytes_make(six->s6_addr + 12, 4)
                                                   : bytes_make(six, 16);
    uint32_t count = 0;
    buf_append_u8(to, DAX_SUCCESS);
    for (uint32_t i = 0; i < DAX_NODES_MAX; i++) {
        const struct dax_node *node = &cluster->nodes[i];
        if (!dax_node_serves(node))
            continue;
        const uint64_t numbers[MEMBERS] = {[ID] = i + 1,
                                           [PORT] = node->address.port,
                                           [ROLE] = i == cluster->leader ? LEADER : REPLICA,
                                           [SESSION] = cluster->elections + 1};
        const struct bytes strings[MEMBERS] = {
            [HOST] = bytes_text(address.host),
            [ADDRESS] = raw,
            [ZONE] = bytes_text(json_get_text_or(node->saved, "AvailabilityZone", ""))};
        dax_put(to, DAX_MAP, MEMBERS);
        for (uint32_t key = 0; key < MEMBERS; key++) {
            dax_put(to, DAX_UNSIGNED, key);
            if (strings[key].at == NULL)
                dax_put(to, DAX_UNSIGNED, numbers[key]);
            else
                dax_put_string(to, key == ADDRESS ? DAX_BYTES : DAX_TEXT, strings[key]);
        }
        count++;
    }
    dax_put_before(to, 1, DAX_ARRAY, count);
}

static void begin(struct connection *connection, struct dax_frame frame)
{
    struct dax_cluster *cluster = connection->node->cluster;
    struct dax_call *call = &connection->call;
    connection->recorded = false;
    if (frame.method == DAX_GREETING ||
        (frame.method == DAX_AUTHORIZE && cluster->region->cluster->config->auth == NULL))
        return;
    if (frame.method == DAX_AUTHORIZE) {
        dax_signature_free(connection->signature);
        connection->signature = dax_signature_new(cluster, frame.values, connection->peer);
    } else if (frame.method == DAX_ENDPOINTS) { /* a client would hide a refusal of this */
        put_nodes(connection, &call->answer);
    } else if (!dax_node_serves(connection->node)) {
        tcp_close(&connection->tcp);
    } else if (dax_signature_allows(connection->signature, cluster, NULL, &call->answer)) {
        dax_call_begin(call, &cluster->caches, frame);
    }
}

/* False: no whole frame is there. */
static bool take_frame(struct connection *connection)
{
    struct buf *in = &connection->in;
    struct dax_frame frame;
    if (in->len == 0)
        return false;
    struct bytes rest = bytes_make(in->at + connection->taken, in->len - connection->taken);
    enum dax_framing framing = dax_frame(&connection->framer, rest, &frame);
    if (framing == DAX_WHOLE) {
        connection->taken += frame.len;
        connection->guest.began_ns = connection->first_ns;
        connection->first_ns = connection->last_ns;
        begin(connection, frame);
    } else if (framing == DAX_BROKEN) {
        dax_note_refusal(connection->node->cluster->region);
        tcp_close(&connection->tcp);
    } else if (connection->taken > 0) {
        memmove(in->at, rest.at, rest.len);
        in->len = rest.len;
        connection->taken = 0;
    }
    return framing == DAX_WHOLE;
}

static size_t size_of_call(const struct dax_call *call)
{
    return call->values.cap + call->key.cap + call->question.cap + call->answer.cap +
           call->arena.used;
}

static void send_answer(struct connection *connection)
{
    struct dax_call *call = &connection->call;
    struct tcp *tcp = &connection->tcp;
    if (!connection->recorded && !is_success(&call->answer))
        dax_note_refusal(connection->node->cluster->region);
    if (tcp->out.cap == 0)
        tcp->out = loop_take_buf(tcp->loop);
    bool good = connection->tls.ssl == NULL ||
                tls_write(&connection->tls, buf_view(&call->answer), &tcp->out);
    if (connection->tls.ssl == NULL)
        buf_append_bytes(&tcp->out, buf_view(&call->answer));
    if (!good)
        tcp_close(tcp);
    buf_reset(&call->answer);
}

/* ---- The socket ---- */

static bool can_work(const struct connection *connection)
{
    const struct aws_region *region = connection->node->cluster->region;
    return region->started && !is_waiting(connection) && !connection->tcp.closing &&
           !connection->tcp.write_busy;
}

static void on_fill(struct tcp *tcp)
{
    struct connection *connection = connection_of(tcp);
    connection->filling = true;
    while (can_work(connection)) {
        struct dax_call *call = &connection->call;
        bool answers = call->stage == DAX_ANSWERED || call->stage == DAX_REREADING;
        if (call->stage != DAX_ANSWERED)
            go_on(connection);
        if (answers && call->answer.len > 0) {
            send_answer(connection);
            break;
        }
        if (answers && call->stage == DAX_ANSWERED && !take_frame(connection))
            break;
    }
    if (connection->call.stage == DAX_ANSWERED && connection->call.answer.len == 0 &&
        size_of_call(&connection->call) > SMALL_BYTES) {
        dax_call_deinit(&connection->call);
    }
    connection->filling = false;
    if (connection->tls.ssl != NULL && !tcp->closing)
        tls_drain(&connection->tls, &tcp->out);
}

static void on_flushed(struct tcp *tcp)
{
    struct connection *connection = connection_of(tcp);
    struct dax_cluster *cluster = connection->node->cluster;
    if (connection->in.len == 0 && connection->in.cap > SMALL_BYTES)
        loop_large_deinit(tcp->loop, &connection->in);
    size_t held = connection->in.len + size_of_call(&connection->call) + tcp_queued(tcp);
    cluster->held_bytes += held - connection->held_bytes;
    connection->held_bytes = held;
    if (cluster->held_bytes > DAX_HELD_BYTES_MAX && held > SMALL_BYTES) {
        dax_note_unseen(cluster->region, "a cluster had no memory left for a connection");
        tcp_close(tcp);
    }
    tcp_read(tcp, can_work(connection) || connection->in.len == connection->taken);
}

static uint8_t *on_space(struct tcp *tcp, size_t *ret_len)
{
    *ret_len = LOOP_SCRATCH_BYTES;
    return tcp->loop->scratch;
}

static void on_received(struct tcp *tcp, size_t len)
{
    struct connection *connection = connection_of(tcp);
    uint8_t *scratch = tcp->loop->scratch;
    connection->last_ns = uv_hrtime();
    if (connection->in.len == connection->taken)
        connection->first_ns = connection->last_ns;
    tcp_wake(tcp);
    if (connection->tls.ssl == NULL) {
        buf_append(&connection->in, scratch, len);
        return;
    }
    tls_received(&connection->tls, bytes_make(scratch, len));
    enum tls_outcome outcome = connection->shaken ? TLS_OPEN : tls_handshake(&connection->tls);
    connection->shaken = outcome == TLS_OPEN;
    while (outcome == TLS_OPEN && len > 0) {
        outcome = tls_read(&connection->tls, scratch, LOOP_SCRATCH_BYTES, &len);
        buf_append(&connection->in, scratch, outcome == TLS_OPEN ? len : 0);
    }
    if (outcome == TLS_ENDED || outcome == TLS_BROKEN)
        tcp_close(tcp);
}

void dax_accept(uv_stream_t *listener, int status)
{
    static const struct tcp_owner owner = {on_space,       on_received,        on_fill,
                                           on_flushed,     .ended = tcp_close, .failed = on_failed,
                                           .gone = on_gone};
    struct dax_node *node = listener->data;
    struct dax_cluster *cluster = node->cluster;
    struct sockaddr_storage peer = {0};
    if (status < 0)
        return;
    struct connection *connection = xmalloc(sizeof(*connection));
    *connection = (struct connection){.node = node,
                                      .number = door_guest_number(cluster->region->door),
                                      .guest = {{.peer = connection->peer, .done = on_reply},
                                                .region = cluster->region->process}};
    list_append(&cluster->connections, &connection->link);
    cluster->connection_count++;
    tcp_init(&connection->tcp, cluster->region->cluster->loop, &owner);
    if (uv_accept(listener, (uv_stream_t *)&connection->tcp.handle) < 0 ||
        cluster->connection_count > DAX_CONNECTIONS_MAX ||
        !tcp_admit(&connection->tcp.loop->descriptors, listener, DESCRIPTORS_CLIENT, 1,
                   &connection->tcp.claim)) {
        dax_note_unseen(cluster->region, "a cluster could not take a connection");
        end(connection);
        return;
    }
    (void)uv_tcp_getpeername(&connection->tcp.handle, (struct sockaddr *)&peer,
                             &(int){sizeof(peer)});
    tcp_address_text((struct sockaddr *)&peer, connection->peer, sizeof(connection->peer));
    if (cluster->tls != NULL)
        tls_init(&connection->tls, cluster->tls);
    tcp_start(&connection->tcp);
}

void dax_disconnect(struct dax_node *node)
{
    list_each_of(struct connection, connection, &node->cluster->connections) {
        if (connection->node != node)
            continue;
        if (!node->cluster->region->cluster->resetting) /* reports begin anew after that */
            dax_note_unseen(node->cluster->region, "a node has closed its connections");
        end(connection);
    }
}

void dax_wake(struct dax_cluster *cluster, bool interrupt)
{
    list_each_of(struct connection, connection, &cluster->connections) {
        if (interrupt && connection->call.stage != DAX_ANSWERED &&
            connection->call.stage != DAX_DECODED) {
            inner_client_cancel(&connection->guest.client);
            on_reply(&connection->guest.client, 0, NULL, 0, BYTES_NONE);
        } else if (!connection->tcp.closing) {
            tcp_wake(&connection->tcp);
        }
    }
}
