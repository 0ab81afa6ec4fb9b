/* The main thread: accepts connections, receives requests, and sends the replies after each event. */
#define _GNU_SOURCE
#include "../common/tls.h"
#include "stub.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>

enum { EVENTS_AT_A_TIME = 64, BACKLOG = 1024, NO_TIMEOUT = -1 };

Client clients[MAX_SOCKETS];
int highest_socket;

static Client *send_queue[MAX_SOCKETS];
static int send_queue_length;
static int poller;

static int listen_on_loopback(int port) {
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    if (listener < 0)
        fail_with_errno("cannot create a socket");
    int enabled = 1;
    if (setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &enabled, sizeof enabled) != 0)
        fail_with_errno("cannot set SO_REUSEADDR");

    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    if (bind(listener, (struct sockaddr *)&address, sizeof address) != 0 || listen(listener, BACKLOG) != 0)
        fail_with_errno("cannot listen on port %d", port);
    return listener;
}

static void accept_client(int listener) {
    int socket = accept(listener, NULL, NULL);
    if (socket < 0) {
        if (errno == EAGAIN || errno == ECONNABORTED)
            return;
        fail_with_errno("cannot accept a connection");
    }
    if (socket >= MAX_SOCKETS)
        fail("the stub has more than %d sockets", MAX_SOCKETS);
    if (socket > highest_socket)
        highest_socket = socket;

    disable_send_delay(socket);
    clients[socket].connection.socket = socket;
    clients[socket].backlog.socket = socket;
    begin_tls(&clients[socket].connection); /* This blocks, but handshakes are not measured. */
    if (fcntl(socket, F_SETFL, O_NONBLOCK) != 0)
        fail_with_errno("cannot make a socket non-blocking");
    poll_for(poller, EPOLL_CTL_ADD, socket, EPOLLIN, &clients[socket]);
}

static void close_client(Client *client) {
    close_connection(&client->connection);
    free(client->backlog.output.bytes);
    *client = (Client){.is_queued = client->is_queued};
}

/* ---- Sending ---- */

/* Like flush, but inserts the member list into the output. "sent" counts the list's bytes, too. */
static Transfer flush_with_list(Client *client) {
    enum { PARTS = 3 };
    Connection *connection = &client->connection;
    Buffer *output = &connection->output;
    while (connection->sent < output->length + client->list_length) {
        struct iovec parts[PARTS] = {
            {output->bytes, client->list_offset},
            {member_list.bytes, client->list_length},
            {output->bytes + client->list_offset, output->length - client->list_offset},
        };
        size_t first = 0;
        size_t skipped = connection->sent;
        for (; skipped >= parts[first].iov_len; first++)
            skipped -= parts[first].iov_len;
        parts[first].iov_base = (uint8_t *)parts[first].iov_base + skipped;
        parts[first].iov_len -= skipped;

        struct msghdr message = {.msg_iov = parts + first, .msg_iovlen = PARTS - first};
        ssize_t count = sendmsg(connection->socket, &message, MSG_NOSIGNAL);
        if (count < 0)
            return errno == EAGAIN ? WOULD_BLOCK : CLOSED;
        connection->sent += count;
    }
    output->length = 0;
    connection->sent = 0;
    client->list_length = 0;
    return TRANSFERRED;
}

static Transfer flush_client(Client *client) {
#ifdef WITH_TLS
    if (client->connection.tls != NULL)
        return flush_with_tls(client);
#endif
    return client->list_length > 0 ? flush_with_list(client) : flush(&client->connection);
}

static void send_output(Client *client) {
    Transfer result = flush_client(client);
    if (result == CLOSED) {
        close_client(client);
        return;
    }

    bool awaits_room = result == WOULD_BLOCK;
    if (awaits_room != client->awaits_room) {
        client->awaits_room = awaits_room;
        uint32_t events = awaits_room ? EPOLLIN | EPOLLOUT : EPOLLIN;
        poll_for(poller, EPOLL_CTL_MOD, client->connection.socket, events, client);
    }
}

void queue_for_sending(Client *client) {
    if (client->is_queued)
        return;
    client->is_queued = true;
    send_queue[send_queue_length++] = client;
}

static void send_replies(void) {
    for (int i = 0; i < send_queue_length; i++) {
        send_queue[i]->is_queued = false;
        if (send_queue[i]->session != 0)
            send_output(send_queue[i]);
    }
    send_queue_length = 0;
}

/* ---- Events ---- */

static void on_client_event(Client *client, uint32_t events) {
    if (events & EPOLLOUT)
        queue_for_sending(client);
    if (events == EPOLLOUT)
        return;

    if (receive(&client->connection) == CLOSED) {
        close_client(client);
        return;
    }
    const uint8_t *request;
    while ((request = next_frame(&client->connection)) != NULL)
        answer_request(client, request);
}

void serve(int port, int sync_event) {
    int listener = listen_on_loopback(port);
    poller = create_poller();
    poll_for(poller, EPOLL_CTL_ADD, listener, EPOLLIN, &listener);
    poll_for(poller, EPOLL_CTL_ADD, sync_event, EPOLLIN, &sync_event);
    fprintf(stderr, "listening on port %d\n", port);
    for (;;) {
        struct epoll_event events[EVENTS_AT_A_TIME];
        int count = await_events(poller, events, EVENTS_AT_A_TIME, NO_TIMEOUT);
        for (int i = 0; i < count; i++) {
            void *owner = events[i].data.ptr;
            if (owner == &listener)
                accept_client(listener);
            else if (owner == &sync_event)
                finish_sync();
            else
                on_client_event(owner, events[i].events);
            send_replies();
        }
        begin_sync();
        send_replies();
    }
}
