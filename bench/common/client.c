/* The client's side of the protocol: the handshake and the requests. */
#include "protocol.h"
#include "system.h"
#include "tls.h"

#include <stdio.h>
#include <sys/socket.h>

enum { ANY_VERSION = -1, ALL_PERMISSIONS = 31, LONG_SIZE = 8 };

struct sockaddr_in parse_address(const char *text) {
    const char *colon = strchr(text, ':');
    if (colon == NULL)
        fail("'%s' has no port; write ADDRESS:PORT", text);

    char host[64];
    snprintf(host, sizeof host, "%.*s", (int)(colon - text), text);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(parse_integer(colon + 1, 1, UINT16_MAX))};
    if (inet_pton(AF_INET, host, &address.sin_addr) != 1)
        fail("'%s' is not an IPv4 address", host);
    return address;
}

/* ---- The handshake ---- */

bool try_request_session(Connection *connection, const struct sockaddr_in *server, int timeout_milliseconds) {
    connection->socket = socket(AF_INET, SOCK_STREAM, 0);
    if (connection->socket < 0)
        fail_with_errno("cannot create a socket");
    if (connect(connection->socket, (const struct sockaddr *)server, sizeof *server) != 0)
        return false;
    disable_send_delay(connection->socket);
    begin_tls(connection);

    Buffer *output = &connection->output;
    begin_frame(connection);
    put_int(output, 0);           /* protocol version */
    put_zeros(output, LONG_SIZE); /* last zxid */
    put_int(output, timeout_milliseconds);
    put_zeros(output, LONG_SIZE); /* session id */
    put_int(output, PASSWORD_SIZE);
    put_zeros(output, PASSWORD_SIZE);
    put_bool(output, false); /* read-only */
    end_frame(connection);
    return flush(connection) == TRANSFERRED;
}

static bool grants_session(const uint8_t *reply) {
    int granted_timeout = read_int(reply + INT_SIZE);
    return granted_timeout > 0;
}

bool try_await_session(Connection *connection) {
    if (connection->tls != NULL) {
        const uint8_t *frame = try_await_frame(connection);
        return frame != NULL && grants_session(frame);
    }

    /* Bypasses the input buffer, so that thousands of idle sessions need none. */
    uint8_t reply[256];
    if (recv(connection->socket, reply, INT_SIZE, MSG_WAITALL) != INT_SIZE)
        return false;
    ssize_t length = read_int(reply);
    if (length < 2 * INT_SIZE || length > (ssize_t)sizeof reply)
        return false;
    if (recv(connection->socket, reply, length, MSG_WAITALL) != length)
        return false;
    return grants_session(reply);
}

void request_session(Connection *connection, const struct sockaddr_in *server, int timeout_milliseconds) {
    if (!try_request_session(connection, server, timeout_milliseconds))
        fail_with_errno("cannot connect to %s:%d", inet_ntoa(server->sin_addr), ntohs(server->sin_port));
}

void await_session(Connection *connection) {
    if (!try_await_session(connection))
        fail("the server refused a session");
}

/* ---- Blocking sockets ---- */

void receive_or_fail(Connection *connection) {
    if (receive(connection) == CLOSED)
        fail("the server closed a connection");
}

void flush_or_fail(Connection *connection) {
    if (flush(connection) != TRANSFERRED)
        fail_with_errno("cannot send to the server");
}

const uint8_t *try_await_frame(Connection *connection) {
    for (;;) {
        const uint8_t *frame = next_frame(connection);
        if (frame != NULL)
            return frame;
        if (receive(connection) == CLOSED)
            return NULL;
    }
}

const uint8_t *await_frame(Connection *connection) {
    const uint8_t *frame = try_await_frame(connection);
    if (frame == NULL)
        fail("the server closed a connection");
    return frame;
}

/* ---- Requests ---- */

static void put_create(Buffer *output, const char *path, int data_size, enum CreateMode mode) {
    put_string(output, path);
    put_filler(output, data_size);
    put_int(output, 1); /* entries of the ACL */
    put_int(output, ALL_PERMISSIONS);
    put_string(output, "world");
    put_string(output, "anyone");
    put_int(output, mode);
}

static void put_set_data(Buffer *output, const char *path, int data_size) {
    put_string(output, path);
    put_filler(output, data_size);
    put_int(output, ANY_VERSION);
}

static void put_path_and_version(Buffer *output, const char *path) {
    put_string(output, path);
    put_int(output, ANY_VERSION);
}

static void begin_request(Connection *connection, enum Operation operation) {
    connection->xid = connection->xid % INT32_MAX + 1; /* Negative xids are reserved. */
    begin_frame(connection);
    put_int(&connection->output, connection->xid);
    put_int(&connection->output, operation);
}

void add_read(Connection *connection, enum Operation operation, const char *path, bool watch) {
    begin_request(connection, operation);
    put_string(&connection->output, path);
    put_bool(&connection->output, watch);
    end_frame(connection);
}

void add_create(Connection *connection, const char *path, int data_size, enum CreateMode mode) {
    begin_request(connection, CREATE);
    put_create(&connection->output, path, data_size, mode);
    end_frame(connection);
}

void add_set_data(Connection *connection, const char *path, int data_size) {
    begin_request(connection, SET_DATA);
    put_set_data(&connection->output, path, data_size);
    end_frame(connection);
}

void add_delete(Connection *connection, const char *path) {
    begin_request(connection, DELETE);
    put_path_and_version(&connection->output, path);
    end_frame(connection);
}

void add_sync(Connection *connection, const char *path) {
    begin_request(connection, SYNC);
    put_string(&connection->output, path);
    end_frame(connection);
}

void add_close_session(Connection *connection) {
    begin_request(connection, CLOSE_SESSION);
    end_frame(connection);
}

void add_ping(Connection *connection) {
    begin_frame(connection);
    put_int(&connection->output, PING_XID);
    put_int(&connection->output, PING);
    end_frame(connection);
}

/* ---- Multis ---- */

static void put_multi_header(Buffer *output, enum Operation operation) {
    put_int(output, operation);
    put_bool(output, operation == END_OF_MULTI);
    put_int(output, -1); /* an error code, which only replies use */
}

void begin_multi(Connection *connection) {
    begin_request(connection, MULTI);
}

void multi_check(Connection *connection, const char *path) {
    put_multi_header(&connection->output, CHECK);
    put_path_and_version(&connection->output, path);
}

void multi_create(Connection *connection, const char *path, int data_size) {
    put_multi_header(&connection->output, CREATE);
    put_create(&connection->output, path, data_size, PERSISTENT);
}

void multi_set_data(Connection *connection, const char *path, int data_size) {
    put_multi_header(&connection->output, SET_DATA);
    put_set_data(&connection->output, path, data_size);
}

void multi_delete(Connection *connection, const char *path) {
    put_multi_header(&connection->output, DELETE);
    put_path_and_version(&connection->output, path);
}

void end_multi(Connection *connection) {
    put_multi_header(&connection->output, END_OF_MULTI);
    end_frame(connection);
}
