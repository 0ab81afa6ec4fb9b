/* The requests of a client, which has an ephemeral znode, and watches those of the next ten clients. */
#include "fleet.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { DATA_SIZE = 100, NUMBER_DIGITS = 6, SET_WATCHES = 101, SET_WATCHES_XID = -8, NODE_DELETED = 2 };

/* The result is valid until the next call. */
static const char *path_of(int number) {
    static char path[64];
    snprintf(path, sizeof path, "/member-%d-%0*d", getpid(), NUMBER_DIGITS, number % fleet.client_count);
    return path;
}

void add_session_request(const Client *client) {
    Buffer *output = &requests.output;
    begin_frame(&requests);
    put_int(output, 0); /* protocol version */
    put_bytes(output, client->last_zxid, ID_SIZE);
    put_int(output, fleet.timeout * 1000);
    put_bytes(output, client->session, ID_SIZE);
    put_int(output, PASSWORD_SIZE);
    put_bytes(output, client->password, PASSWORD_SIZE);
    put_bool(output, false); /* read-only */
    end_frame(&requests);
}

void add_restored_watches(const Client *client) {
    if (client->completed < WATCH_NEIGHBOURS)
        return;
    Buffer *output = &requests.output;
    begin_frame(&requests);
    put_int(output, SET_WATCHES_XID);
    put_int(output, SET_WATCHES);
    put_bytes(output, client->last_zxid, ID_SIZE);
    put_int(output, WATCH_COUNT - __builtin_popcount(client->notified));
    for (int i = 0; i < WATCH_COUNT; i++) {
        if ((client->notified & 1u << i) == 0)
            put_string(output, path_of(client->number + 1 + i));
    }
    put_int(output, 0); /* watches of missing znodes */
    put_int(output, 0); /* watches of children */
    end_frame(&requests);
}

void begin_task(Client *client) {
    client->replies_due = 1;
    if (fleet.task == CREATE_ZNODE) {
        add_create(&requests, path_of(client->number), DATA_SIZE, EPHEMERAL);
    } else if (fleet.task == WATCH_NEIGHBOURS) {
        add_sync(&requests, "/"); /* This server may not have all znodes yet. */
        for (int i = 0; i < WATCH_COUNT; i++)
            add_read(&requests, EXISTS, path_of(client->number + 1 + i), true);
        client->replies_due += WATCH_COUNT;
    } else {
        add_set_data(&requests, path_of(client->number), DATA_SIZE);
    }
    send_requests(client);
}

/* An event ends with its path. */
static void on_event(Client *client, const uint8_t *event) {
    char digits[NUMBER_DIGITS + 1] = {0};
    memcpy(digits, event + length_of(event) - NUMBER_DIGITS, NUMBER_DIGITS);
    int watch = (atoi(digits) - client->number - 1 + fleet.client_count) % fleet.client_count;
    if (watch >= WATCH_COUNT)
        fail("client %d got an event for client %s, which it does not watch", client->number, digits);
    /* Before the last task, only the expiry of a neighbour's session may fire a watch. */
    if (fleet.task != CHANGE_ZNODE && read_int(event + REPLY_HEADER_SIZE) != NODE_DELETED)
        fail("client %d got an event for client %s, whose znode has not changed", client->number, digits);
    client->notified |= 1u << watch;
}

void on_reply(Client *client, const uint8_t *reply) {
    if (xid_of(reply) == WATCH_EVENT_XID) {
        on_event(client, reply);
        return;
    }
    if (error_of(reply) == SESSION_EXPIRED)
        return; /* The server closes the connection, and the next one confirms the expiry. */
    /* The znode exists if a connection was lost between its create and the reply. */
    if (error_of(reply) != 0 && error_of(reply) != NODE_EXISTS)
        fail("a request of client %d failed with the error %d", client->number, error_of(reply));
    if (xid_of(reply) < 0)
        return;
    memcpy(client->last_zxid, reply + INT_SIZE, ID_SIZE);
    if (--client->replies_due == 0)
        client->completed = fleet.task;
}
