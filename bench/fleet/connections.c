/* Keeps a client connected by the rules of Apache's Java client. It shuffles the servers once, and pauses for up to a
 * second before each attempt, and for another second when it has tried all. An attempt may take a third of the
 * session's timeout. The client pings at that interval, and leaves a server that is silent for twice as long. */
#include "../common/tls.h"
#include "fleet.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

Connection requests;

void shuffle_servers(Client *client) {
    for (int i = 0; i < SERVER_COUNT; i++) {
        int other = lrand48() % (i + 1);
        client->servers[i] = client->servers[other];
        client->servers[other] = i;
    }
}

static void disconnect(Client *client) {
    SSL_free(client->tls);
    ERR_clear_error(); /* Otherwise SSL_get_error would report this failure for healthy connections, too. */
    close(client->socket);
    if (client->state == CONNECTED)
        client->disconnected_at = now();
    client->state = DISCONNECTED;
    client->input_length = 0;
    client->replies_due = 0;
    client->failures++;
    client->deadline = now() + drand48() + (client->failures % SERVER_COUNT == 0 ? 1 : 0);
}

static int create_socket(void) {
    int enabled = 1;
    int created = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    if (created < 0)
        fail_with_errno("cannot create a socket");
    if (setsockopt(created, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &enabled, sizeof enabled) != 0)
        fail_with_errno("cannot set IP_BIND_ADDRESS_NO_PORT");
    if (bind(created, (const struct sockaddr *)&fleet.source, sizeof fleet.source) != 0)
        fail_with_errno("cannot use the source address");
    disable_send_delay(created);
    return created;
}

void begin_connecting(Client *client) {
    const struct sockaddr_in *server = &fleet.servers[client->servers[client->attempts++ % SERVER_COUNT]];
    client->socket = create_socket();
    client->tls = create_tls(client->socket);
    client->state = CONNECTING;
    client->deadline = now() + fleet.timeout / SERVER_COUNT;
    if (connect(client->socket, (const struct sockaddr *)server, sizeof *server) != 0 && errno != EINPROGRESS)
        fail_with_errno("cannot begin to connect");
    poll_for(fleet.poller, EPOLL_CTL_ADD, client->socket, EPOLLIN | EPOLLOUT | EPOLLET, client);
}

/* A client has at most a few small requests outstanding, so only a broken socket refuses them. */
void send_requests(Client *client) {
    requests.socket = client->socket;
    requests.tls = client->tls;
    if (flush(&requests) != TRANSFERRED)
        disconnect(client);
    requests.output.length = 0;
    requests.sent = 0;
}

static bool must_wait(const Client *client, int result) {
    if (client->tls == NULL)
        return result < 0 && errno == EAGAIN;
    int error = SSL_get_error(client->tls, result);
    return error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE;
}

static void continue_connecting(Client *client) {
    int result = client->tls == NULL ? 1 : SSL_connect(client->tls);
    if (result == 1) {
        client->state = AWAITING_SESSION;
        add_session_request(client);
        send_requests(client);
    } else if (!must_wait(client, result)) {
        disconnect(client);
    }
}

static void end_outage(Client *client) {
    if (client->disconnected_at == 0)
        return;
    double outage = now() - client->disconnected_at;
    if (outage > fleet.longest_outage)
        fleet.longest_outage = outage;
    fleet.reconnects++;
    client->disconnected_at = 0;
}

static void on_session_reply(Client *client, const uint8_t *reply) {
    int granted_milliseconds = read_int(reply + INT_SIZE);
    end_outage(client);
    if (granted_milliseconds <= 0) {
        disconnect(client);
        client->state = EXPIRED;
        return;
    }
    if (granted_milliseconds != fleet.timeout * 1000)
        fail("the server granted a timeout of %d ms", granted_milliseconds);
    memcpy(client->session, reply + 2 * INT_SIZE, ID_SIZE);
    memcpy(client->password, reply + 3 * INT_SIZE + ID_SIZE, PASSWORD_SIZE);
    client->state = CONNECTED;
    client->failures = 0;
    client->next_ping = now() + fleet.timeout / 3;
    add_restored_watches(client);
    send_requests(client);
}

static bool is_receiving(const Client *client) {
    return client->state == AWAITING_SESSION || client->state == CONNECTED;
}

static void take_frames(Client *client) {
    Connection received = {.input = {.bytes = client->input, .length = client->input_length}};
    for (const uint8_t *frame; (frame = next_frame(&received)) != NULL;) {
        client->deadline = now() + fleet.timeout * 2 / 3;
        if (client->state == AWAITING_SESSION)
            on_session_reply(client, frame);
        else
            on_reply(client, frame);
        if (!is_receiving(client))
            return;
    }
    client->input_length -= received.consumed;
    memmove(client->input, client->input + received.consumed, client->input_length);
}

void on_socket_event(Client *client) {
    if (client->state == CONNECTING)
        continue_connecting(client);
    while (is_receiving(client)) {
        uint8_t *end = client->input + client->input_length;
        int room = INPUT_SIZE - client->input_length;
        int count = client->tls == NULL ? recv(client->socket, end, room, 0) : SSL_read(client->tls, end, room);
        if (count <= 0) {
            if (!must_wait(client, count))
                disconnect(client);
            return;
        }
        client->input_length += count;
        take_frames(client);
    }
}

void check_timers(Client *client, double time) {
    if (client->attempts == 0 || client->state == EXPIRED)
        return;
    if (time > client->deadline) {
        if (client->state == DISCONNECTED)
            begin_connecting(client);
        else
            disconnect(client);
    } else if (client->state == CONNECTED && time > client->next_ping) {
        client->next_ping = time + fleet.timeout / 3;
        add_ping(&requests);
        send_requests(client);
    }
}
