/* Buffers, frames and sockets, for clients and for the stub. */
#include "protocol.h"
#include "system.h"
#include "tls.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

enum { FIRST_CAPACITY = 64 << 10, RECEIVE_SIZE = 256 << 10 };

void grow(Buffer *buffer, size_t least_capacity) {
    if (buffer->capacity == 0)
        buffer->capacity = FIRST_CAPACITY;
    while (buffer->capacity < least_capacity)
        buffer->capacity *= 2;
    buffer->bytes = realloc(buffer->bytes, buffer->capacity);
    if (buffer->bytes == NULL)
        fail("out of memory");
}

void disable_send_delay(int socket) {
    int enabled = 1;
    if (setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &enabled, sizeof enabled) != 0)
        fail_with_errno("cannot set TCP_NODELAY");
}

static ssize_t receive_bytes(Connection *connection, uint8_t *bytes, size_t capacity) {
#ifdef WITH_TLS
    if (connection->tls != NULL)
        return receive_with_tls(connection, bytes, capacity);
#endif
    return recv(connection->socket, bytes, capacity, 0);
}

static ssize_t send_bytes(Connection *connection, const uint8_t *bytes, size_t length) {
#ifdef WITH_TLS
    if (connection->tls != NULL)
        return send_with_tls(connection, bytes, length);
#endif
    return send(connection->socket, bytes, length, MSG_NOSIGNAL);
}

Transfer receive(Connection *connection) {
    Buffer *input = &connection->input;
    if (connection->consumed > 0) {
        input->length -= connection->consumed;
        memmove(input->bytes, input->bytes + connection->consumed, input->length);
        connection->consumed = 0;
    }
    if (input->capacity < input->length + RECEIVE_SIZE)
        grow(input, input->length + RECEIVE_SIZE);

    ssize_t count = receive_bytes(connection, input->bytes + input->length, input->capacity - input->length);
    if (count < 0 && errno == EAGAIN)
        return WOULD_BLOCK;
    if (count <= 0)
        return CLOSED;
    input->length += count;
    return TRANSFERRED;
}

const uint8_t *next_frame(Connection *connection) {
    size_t available = connection->input.length - connection->consumed;
    if (available < INT_SIZE)
        return NULL;
    const uint8_t *frame = connection->input.bytes + connection->consumed + INT_SIZE;
    size_t size = INT_SIZE + length_of(frame);
    if (available < size)
        return NULL;
    connection->consumed += size;
    return frame;
}

Transfer flush(Connection *connection) {
    Buffer *output = &connection->output;
    while (connection->sent < output->length) {
        size_t unsent = output->length - connection->sent;
        ssize_t count = send_bytes(connection, output->bytes + connection->sent, unsent);
        if (count < 0)
            return errno == EAGAIN ? WOULD_BLOCK : CLOSED;
        connection->sent += count;
    }
    output->length = 0;
    connection->sent = 0;
    return TRANSFERRED;
}

void begin_frame(Connection *connection) {
    connection->frame_start = connection->output.length;
    extend(&connection->output, INT_SIZE);
}

void end_frame(Connection *connection) {
    size_t length = connection->output.length - connection->frame_start - INT_SIZE;
    write_int(connection->output.bytes + connection->frame_start, length);
}

void close_connection(Connection *connection) {
    end_tls(connection);
    close(connection->socket);
    free(connection->input.bytes);
    free(connection->output.bytes);
    *connection = (Connection){.socket = -1};
}
